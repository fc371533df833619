package live

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
)

// Security contains the key and the certificates of a node. The zero value means
// plain text, which is allowed on loopback only.
type Security struct {
	GossipKey []byte // AES key of 16, 24 or 32 bytes for all gossip
	Cert, Key string // PEM files for raft and HTTP; the certificate must contain the node's addresses
	CA        string // PEM file of the authority that signed every node's certificate
	RemoteCA  string // PEM file of the authorities of other clusters; default: CA
}

// howToSecure is a help text that shows how to create the gossip key, the TLS files and the users
// file.
const howToSecure = `wlmsim up --secure DIR generates all three. For nodes on several machines, for example:
  openssl rand -hex 16                      # KEY, the same on every node
  openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=wlmsim -keyout ca.key -out ca.pem
  openssl req -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:192.0.2.7 -keyout node.key -out node.csr
  openssl x509 -req -in node.csr -CA ca.pem -CAkey ca.key -CAcreateserial -copy_extensions copy -days 365 -out node.pem
  WLMSIM_GOSSIP_KEY=KEY wlmsim node ... --tls-cert node.pem --tls-key node.key --tls-ca ca.pem --users users.yaml --admin alice
users.yaml has lines such as alice: {hash: BCRYPT}, with a hash from htpasswd -nB alice`

// check validates the security settings against the addresses to listen on, which must be resolved.
// An address that is not on loopback requires a gossip key, certificates and users. clients is the
// HTTP address, and is the only one that may be a wildcard such as 0.0.0.0.
func (s Security) check(users bool, clients string, addresses ...string) error {
	var errs []error
	if (s.Cert == "") != (s.Key == "") || (s.Cert == "") != (s.CA == "") {
		errs = append(errs, fmt.Errorf("TLS needs a certificate, its key and a CA certificate, got %q, %q and %q",
			s.Cert, s.Key, s.CA))
	}
	if s.RemoteCA != "" && s.Cert == "" {
		errs = append(errs, errors.New("--remote-ca needs TLS: pass --secure or the TLS files"))
	}
	switch len(s.GossipKey) {
	case 0, 16, 24, 32:
	default:
		errs = append(errs, fmt.Errorf("the gossip key has %d bytes, want 16, 24 or 32", len(s.GossipKey)))
	}
	for i, address := range append([]string{clients}, addresses...) {
		ap, err := netip.ParseAddrPort(address)
		if err == nil {
			err = s.checkAddress(ap, users, i == 0)
		}
		// Report only the first bad address. The advice is long, and would be the same for the
		// others.
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
	}
	return errors.Join(errs...)
}

func (s Security) checkAddress(at netip.AddrPort, users, forClients bool) error {
	switch {
	case at.Addr().IsUnspecified() && !forClients:
		return fmt.Errorf("other nodes cannot reach address %q: use the address of a specific interface", at)
	case !at.Addr().IsLoopback() && (len(s.GossipKey) == 0 || s.Cert == "" || !users):
		return fmt.Errorf("address %q is not a loopback address, so it requires a gossip key, TLS files and users; %s",
			at, howToSecure)
	}
	return nil
}

// warnUnlessCertified logs a warning if the other nodes will reject this node's certificate. They
// dial its IP address even if it was given a host name, so the certificate must contain that IP
// address.
func (o NodeOptions) warnUnlessCertified(raft *tls.Config) {
	// Do not warn a node that has nothing to join, and whose Raft address is any free port on 127.0.0.1. It
	// may never have peers, and its certificate then only needs to suit HTTP clients.
	mayStayAlone := o.Raft == anyLoopbackPort && len(o.Join) == 0
	if raft == nil || raft.Certificates[0].Leaf == nil || mayStayAlone {
		return
	}
	ip := netip.MustParseAddrPort(o.Raft).Addr().String()
	if raft.Certificates[0].Leaf.VerifyHostname(ip) != nil {
		o.Log.Warn("other nodes cannot connect to raft: add subjectAltName=IP:"+ip+" to the certificate",
			"file", o.Security.Cert)
	}
}

// Client returns the TLS configuration for clients of the nodes' HTTP APIs, or
// nil for plain text.
func (s Security) Client() (*tls.Config, error) {
	if s.CA == "" {
		return nil, nil
	}
	authority, err := s.authority()
	return &tls.Config{RootCAs: authority, MinVersion: tls.VersionTLS12}, err
}

func (s Security) authority() (*x509.CertPool, error) {
	pem, err := os.ReadFile(s.CA)
	if err != nil {
		return nil, fmt.Errorf("TLS CA: %w", err)
	}
	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("TLS CA %s: the file contains no PEM certificate", s.CA)
	}
	return authority, nil
}

// tlsConfigs returns the TLS configurations for raft and for the HTTP server, or
// nil for plain text.
func (s Security) tlsConfigs() (raft, http *tls.Config, err error) {
	if s.Cert == "" {
		return nil, nil, nil
	}
	pair, err := tls.LoadX509KeyPair(s.Cert, s.Key)
	if err != nil {
		return nil, nil, fmt.Errorf("TLS certificate %s with key %s: %w", s.Cert, s.Key, err)
	}
	authority, err := s.authority()
	if err != nil {
		return nil, nil, err
	}
	raft = &tls.Config{
		Certificates: []tls.Certificate{pair}, RootCAs: authority, ClientCAs: authority,
		ClientAuth: tls.RequireAndVerifyClientCert, MinVersion: tls.VersionTLS13,
	}
	http = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	return raft, http, nil
}

type dialFunc func(ctx context.Context, address string) (net.Conn, error)

// withinTLS adds a TLS handshake, unless c is nil.
func (dial dialFunc) withinTLS(c *tls.Config) dialFunc {
	if c == nil {
		return dial
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		config := c.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address) // The dial has succeeded, so the address is valid.
		secured := tls.Client(conn, config)
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return secured, nil
	}
}

// CheckAddress returns an [OptionsError] unless a node with these options may serve HTTP at an
// address.
func (o NodeOptions) CheckAddress(address string) error {
	_, err := o.checkedHTTP(address)
	return err
}

// checkedHTTP resolves an address, and returns the result if a node with these options may serve
// HTTP there.
func (o NodeOptions) checkedHTTP(address string) (string, error) {
	at, err := o.resolver.ResolveOne(context.Background(), address)
	if err != nil {
		return "", OptionsError{err}
	}
	return at, optionsError(o.Security.check(len(o.REST.Users) > 0, at))
}

// ListenHTTP opens an additional listener that is secured like the HTTP API of a node with these
// options: the same addresses are allowed, and it uses the same TLS configuration.
func (o NodeOptions) ListenHTTP(address string) (net.Listener, error) {
	address, err := o.checkedHTTP(address)
	if err != nil {
		return nil, err
	}
	_, config, err := o.Security.tlsConfigs()
	if err != nil {
		return nil, OptionsError{err}
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return withinTLS(limitConnections(l), config), nil
}

func withinTLS(l net.Listener, c *tls.Config) net.Listener {
	if c == nil {
		return l
	}
	return tls.NewListener(l, c)
}
