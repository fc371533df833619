package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
)

// remotePrefix is the prefix of the settings of remote clusters, whose keys are cluster.remote.ALIAS.NAME.
const remotePrefix = "cluster.remote."

// maxRemoteConnections bounds the sockets that a node opens to one remote cluster.
const maxRemoteConnections = 100

// Remote is a remote cluster for cross-cluster search, as the settings describe it.
type Remote struct {
	Alias           string
	Proxy           bool     // Proxy is true if the connection mode is "proxy", and false if it is "sniff".
	Addresses       []string // Addresses has the host:port of each seed node, or that of the proxy.
	Connections     int      // Connections is the number of connections to gateway nodes or to the proxy.
	SkipUnavailable bool
}

// remoteSettings defines the settings of a remote cluster, by the last part of their key. mode is the
// connection mode in which a setting is allowed, or "" for both. The map must not be changed.
var remoteSettings = map[string]struct {
	mode  string
	check check
}{
	"mode":                     {"", checkRemoteMode},
	"skip_unavailable":         {"", checkBool},
	"seeds":                    {"sniff", checkAddresses},
	"node_connections":         {"sniff", checkConnections},
	"proxy_address":            {"proxy", checkAddresses},
	"proxy_socket_connections": {"proxy", checkConnections},
}

// cutRemoteKey splits a key of the form cluster.remote.ALIAS.NAME.
func cutRemoteKey(key string) (alias, name string, ok bool) {
	rest, ok := strings.CutPrefix(key, remotePrefix)
	alias, name, _ = strings.Cut(rest, ".")
	return alias, name, ok && alias != "" && !strings.ContainsAny(alias, ":*, /") && remoteSettings[name].check != nil
}

// IsListSetting reports whether a setting takes a list, which is stored as a JSON array or
// as comma-separated text.
func IsListSetting(key string) bool {
	_, name, ok := cutRemoteKey(key)
	return ok && name == "seeds"
}

// lookUpSetting returns the definition of the setting key, and whether there is one. value is the new
// value, or nil for a removal. A wildcard key such as cluster.remote.a.* is accepted only for a removal.
func lookUpSetting(key string, value *string) (Setting, bool) {
	if _, name, ok := cutRemoteKey(key); ok || value == nil && isRemotePattern(key) {
		return Setting{Dynamic: true, check: remoteSettings[name].check}, true
	}
	setting, ok := knownSettings[key]
	return setting, ok
}

func isRemotePattern(key string) bool {
	return strings.HasPrefix(key, remotePrefix) && strings.HasSuffix(key, "*")
}

// mergeSettings returns old with the changes in set, where a nil value removes its key. A wildcard key
// such as cluster.remote.a.* removes all matching keys, before the other changes are applied.
func mergeSettings(old map[string]string, set map[string]*string) map[string]string {
	old = maps.Clone(old)
	for pattern, value := range set {
		if value == nil && isRemotePattern(pattern) {
			maps.DeleteFunc(old, func(key, _ string) bool { return MatchPattern(pattern, key) })
		}
	}
	return mergeText(old, set)
}

func parseList(value string) (list []string) {
	if json.Unmarshal([]byte(value), &list) == nil {
		return list
	}
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' })
}

func checkAddresses(key, value string) error {
	for _, address := range parseList(value) {
		host, port, err := net.SplitHostPort(address)
		number, portErr := strconv.ParseUint(port, 10, 16)
		if err != nil || portErr != nil || host == "" || number == 0 {
			return fmt.Errorf("remote hosts need to be configured as [host:port], found [%s] instead in [%s]",
				address, key)
		}
	}
	return nil
}

func checkRemoteMode(key, value string) error {
	if !strings.EqualFold(value, "sniff") && !strings.EqualFold(value, "proxy") {
		return fmt.Errorf("invalid value [%s] for setting [%s]: must be sniff or proxy", value, key)
	}
	return nil
}

func checkConnections(key, value string) error {
	if n, _ := strconv.Atoi(value); n > maxRemoteConnections {
		return fmt.Errorf("invalid value [%s] for setting [%s]: wlmsim opens at most %d connections",
			value, key, maxRemoteConnections)
	}
	return atLeast(1)(key, value)
}

// remoteKeys returns the keys of the settings of remote clusters, sorted.
func (s Settings) remoteKeys() (keys []string) {
	for _, part := range []map[string]string{s.Persistent, s.Transient} {
		for key := range part {
			if _, _, ok := cutRemoteKey(key); ok {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

// remote returns the remote cluster that the settings cluster.remote.ALIAS.* describe. Its Addresses are
// empty if no seeds or proxy address are set, which OpenSearch calls "not enabled".
func (s Settings) remote(alias string) Remote {
	get := func(name string) string { return s.Get(remotePrefix + alias + "." + name) }
	r := Remote{
		Alias:           alias,
		Proxy:           strings.EqualFold(get("mode"), "proxy"),
		SkipUnavailable: get("skip_unavailable") == "true",
	}
	addresses, connections := get("seeds"), cmp.Or(get("node_connections"), "3")
	if r.Proxy {
		addresses, connections = get("proxy_address"), cmp.Or(get("proxy_socket_connections"), "18")
	}
	count, _ := strconv.Atoi(connections) // An invalid stored value counts as 1.
	r.Addresses = parseList(addresses)
	r.Connections = min(max(1, count), maxRemoteConnections)
	return r
}

// checkRemotes returns an error if a setting of a remote cluster belongs to the other connection mode,
// or if skip_unavailable is set for a remote cluster without addresses.
func (s Settings) checkRemotes() error {
	for _, key := range s.remoteKeys() {
		alias, name, _ := cutRemoteKey(key)
		r, mode := s.remote(alias), remoteSettings[name].mode
		switch {
		case name == "skip_unavailable" && len(r.Addresses) == 0:
			return Errorf(IllegalArgument, "Cannot configure setting [%s] if remote cluster is not enabled.", key)
		case mode != "" && r.Proxy != (mode == "proxy"):
			return Errorf(IllegalArgument, "setting [%s] requires [%s%s.mode] to be %s", key, remotePrefix, alias, mode)
		}
	}
	return nil
}

// Remotes returns the remote clusters that have seeds or a proxy address. They are sorted by alias
// (strictly, by alias + ".", so "a-b" comes before "a").
func (s *State) Remotes() (remotes []Remote) {
	last := ""
	for _, key := range s.settings.remoteKeys() {
		alias, _, _ := cutRemoteKey(key)
		if alias == last {
			continue
		}
		last = alias
		if r := s.settings.remote(alias); len(r.Addresses) > 0 {
			remotes = append(remotes, r)
		}
	}
	return remotes
}

// RemoteAddresses returns the seeds and proxy addresses that a change sets.
func (c SettingsChange) RemoteAddresses() (addresses []string) {
	for _, part := range []map[string]*string{c.Persistent, c.Transient} {
		for _, key := range sortedKeys(part) {
			_, name, ok := cutRemoteKey(key)
			if ok && part[key] != nil && (name == "seeds" || name == "proxy_address") {
				addresses = append(addresses, parseList(*part[key])...)
			}
		}
	}
	return addresses
}
