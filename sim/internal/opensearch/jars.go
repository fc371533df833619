package opensearch

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// needed lists the jars that [Open] looks for, because no node starts without them. If they are present, the other
// jars are assumed to be present too.
var needed = []struct{ name, pattern string }{
	{"opensearch", "opensearch-[0-9]*.jar"},
	{"lucene-core", "lucene-core-*.jar"},
	{"log4j-core", "log4j-core-*.jar"},
	{"transport-netty4-client", "transport-netty4-*.jar"},
}

// Build describes the OpenSearch jars in a directory: a release, or a build from source.
type Build struct {
	Version string // such as 3.9.0
	// Throttles reports whether its workload groups can have a node_limit.
	Throttles bool

	classPath string
	// lacksPrincipals is true if a search's task cannot carry a user and roles for the throttle.
	lacksPrincipals bool
	// hidesPermits is true if the build lacks what Permits.java reads, as releases before 3.10 do.
	hidesPermits bool
	// hasQueues is true if a group can have a request queue.
	hasQueues bool
}

// Open finds the jars of a build in dir, which is a folder of jars or an OpenSearch
// distribution, with its jars in lib and below modules.
func Open(dir string) (*Build, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	const fetch = "unpack an OpenSearch distribution there, or build one with `./gradlew localDistro` in the OpenSearch source tree"
	if _, err := os.Stat(dir); err != nil {
		return nil, fmt.Errorf("OpenSearch directory: %w: %s", err, fetch)
	}

	modules := globIn(filepath.Join(dir, "modules"), "*")
	folders := append([]string{dir, filepath.Join(dir, "lib")}, modules...)
	found := map[string]string{}
	var missing, path []string
	for _, jar := range needed {
		for _, folder := range folders {
			if files := globIn(folder, jar.pattern); len(files) > 0 {
				found[jar.name] = files[0]
			}
		}
		if found[jar.name] == "" {
			missing = append(missing, jar.name)
		}
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("no jar for %[2]s in %[1]s or its lib and modules directories: %[3]s",
			dir, strings.Join(missing, ", "), fetch)
	}

	for _, folder := range folders {
		path = append(path, filepath.Join(folder, "*")) // Java's own wildcard, for jars only
	}
	server := found["opensearch"]
	b := &Build{classPath: strings.Join(path, string(os.PathListSeparator))}
	b.Version = strings.TrimSuffix(strings.TrimPrefix(filepath.Base(server), "opensearch-"), ".jar")

	if b.Throttles, err = hasClassWith(server, "org/opensearch/wlm/", "node_limit"); err != nil {
		return nil, fmt.Errorf("read %s: %w", server, err)
	}
	if b.hasQueues, err = hasClassWith(server, "org/opensearch/wlm/", "size_per_bucket"); err != nil {
		return nil, fmt.Errorf("read %s: %w", server, err)
	}
	hasPrincipals, err := hasClassWith(server, "org/opensearch/wlm/WorkloadGroupTask", "setThrottlePrincipal")
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", server, err)
	}
	hasSharedPermits, err := hasClassWith(server, "org/opensearch/wlm/", "sharedThrottleService")
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", server, err)
	}
	b.lacksPrincipals, b.hidesPermits = !hasPrincipals, !hasSharedPermits
	return b, nil
}

// hasClassWith reports whether a jar has a class whose path starts with prefix and whose bytes contain text. The
// text can be the name of a method, or of a field that the class parses.
func hasClassWith(jar, prefix, text string) (bool, error) {
	r, err := zip.OpenReader(jar)
	if err != nil {
		return false, err
	}
	defer r.Close()
	for _, f := range r.File {
		if !strings.HasPrefix(f.Name, prefix) || f.Mode().IsDir() {
			continue
		}
		code, err := fs.ReadFile(r, f.Name)
		if err != nil {
			return false, err
		}
		if bytes.Contains(code, []byte(text)) {
			return true, nil
		}
	}
	return false, nil
}

// globIn returns the files in dir that match a pattern. It escapes brackets in dir, which would otherwise be read as
// part of the pattern.
func globIn(dir, pattern string) []string {
	escaped := strings.ReplaceAll(dir, "[", "[[]")
	matches, _ := filepath.Glob(filepath.Join(escaped, pattern)) // It fails only for a malformed pattern.
	return matches
}
