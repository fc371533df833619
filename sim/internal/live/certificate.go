package live

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"
)

// NewSecurity generates a gossip key, and writes a certificate authority (ca.pem) and one
// certificate with its key into dir. The certificate is valid for localhost, for this machine's
// host name and addresses, and for the given names. The authority's key is not kept, so trusting
// the authority means trusting only this one certificate.
func NewSecurity(dir string, names ...string) (Security, error) {
	s := Security{
		GossipKey: make([]byte, 32),
		CA:        filepath.Join(dir, "ca.pem"),
		Cert:      filepath.Join(dir, "node.pem"),
		Key:       filepath.Join(dir, "node.key"),
	}
	rand.Read(s.GossipKey)

	node := &x509.Certificate{
		Subject: pkix.Name{CommonName: "wlmsim node"}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, name := range append(ownNames(os.Hostname), names...) {
		if ip := net.ParseIP(name); ip != nil {
			node.IPAddresses = append(node.IPAddresses, ip)
		} else {
			node.DNSNames = append(node.DNSNames, name)
		}
	}
	authority := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "wlmsim"},
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
		SubjectKeyId:          []byte(rand.Text()),
	}

	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return s, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return s, err
	}

	sign := func(path string, c *x509.Certificate, of *ecdsa.PrivateKey) error {
		c.NotBefore, c.NotAfter = time.Now().AddDate(0, 0, -1), time.Now().AddDate(1, 0, 0)
		der, err := x509.CreateCertificate(rand.Reader, c, authority, of.Public(), signer)
		if err != nil {
			return err
		}
		return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o644)
	}
	if err := sign(s.CA, authority, signer); err != nil {
		return s, err
	}
	if err := sign(s.Cert, node, key); err != nil {
		return s, err
	}

	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return s, err
	}
	return s, os.WriteFile(s.Key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600)
}

// ownNames returns the names and addresses of this machine, as far as they can be found.
func ownNames(hostname func() (string, error)) []string {
	names := []string{"localhost", "127.0.0.1", "::1"}
	// Skip a host name that is not ASCII, since a certificate cannot contain it.
	notASCII := func(r rune) bool { return r > unicode.MaxASCII }
	if name, err := hostname(); err == nil && !strings.ContainsFunc(name, notASCII) {
		names = append(names, name)
	}
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if network, ok := a.(*net.IPNet); ok && !network.IP.IsLoopback() {
			names = append(names, network.IP.String())
		}
	}
	return names
}
