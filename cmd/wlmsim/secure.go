package main

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/wlmsim/wlmsim/sim/live"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// secureFlags make what a cluster needs off loopback.
type secureFlags struct {
	dir, password string
	names         []string
}

// generatedUsers is the file by which a folder is known to be one of --secure.
const generatedUsers = "wlmsim-users.json"

// generate writes the files, and sets the flags of the nodes that name them. file may be nil.
func (s *secureFlags) generate(f *nodeFlags, file *scenario.File) error {
	entries, _ := os.ReadDir(s.dir) // none if it is new
	switch {
	case s.dir == "" && (s.password != "" || s.names != nil):
		return errors.New("--password and --tls-name need --secure DIR")
	case s.dir == "":
		return nil
	case f.gossipKey+f.cert+f.key+f.ca+f.users != "" || f.unnamed:
		return errors.New("--secure makes the gossip key, the TLS files and the users: leave out --gossip-key, --tls-cert, --tls-key, --tls-ca, --users and --no-principals")
	case len(entries) > 0 && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == generatedUsers }):
		return fmt.Errorf("--secure %s: the folder has other files, which might be overwritten: name a new one", s.dir)
	}
	s.password = cmp.Or(s.password, rand.Text())
	users, err := s.users(f, file)
	if err != nil {
		return err
	}
	f.users, f.userRoles = filepath.Join(s.dir, generatedUsers), nil
	if err := cmp.Or(os.MkdirAll(s.dir, 0o755), os.RemoveAll(s.passwordFile()), os.WriteFile(f.users, users, 0o600)); err != nil {
		return fmt.Errorf("--secure: %w", err)
	}
	made, err := live.NewSecurity(s.dir, s.names...)
	f.gossipKey, f.cert, f.key, f.ca = hex.EncodeToString(made.GossipKey), made.Cert, made.Key, made.CA
	return err
}

// users returns a file for --users: admin, alice, bob, and all that flags or the scenario name.
func (s *secureFlags) users(f *nodeFlags, file *scenario.File) ([]byte, error) {
	roles, err := f.readUserRoles()
	if err != nil {
		return nil, err
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(s.password), bcrypt.MinCost) // the password itself lies beside it
	if err != nil {
		return nil, fmt.Errorf("--password: %w", err)
	}
	names := slices.AppendSeq([]string{live.Admin, "alice", "bob"}, maps.Keys(roles))
	if file != nil {
		names = append(names, world.UserNames(file)...)
	}
	users := map[string]any{}
	for _, name := range names {
		users[name] = map[string]any{"hash": string(hash), "roles": roles[name]}
	}
	return json.MarshalIndent(users, "", " ")
}

func (s *secureFlags) passwordFile() string { return filepath.Join(s.dir, "password") }

// ready writes the password. It comes last, so that a health check which needs it also waits
// for the groups and rules of a scenario.
func (s *secureFlags) ready(log io.Writer) error {
	if s.dir == "" {
		return nil
	}
	fmt.Fprintf(log, "the password of admin, alice and bob is in %s\n", s.passwordFile())
	return os.WriteFile(s.passwordFile(), []byte(s.password), 0o600)
}
