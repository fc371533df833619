package testenv

import (
	"crypto/rand"
	"fmt"
	"net"
)

// OwnLoopback returns a loopback IP address that other tests are unlikely to use, so that none of them
// takes the port of a node that is down. On systems such as macOS, which have no second loopback
// address, it returns 127.0.0.1 and false.
func OwnLoopback() (ip string, ok bool) {
	// Use crypto/rand, because in the deterministic build math/rand would give every process the same address.
	var random [2]byte
	rand.Read(random[:])
	ip = fmt.Sprintf("127.1.%d.%d", random[0], 1+random[1]%254)
	listener, err := net.Listen("tcp", ip+":0")
	if err != nil {
		return "127.0.0.1", false
	}
	listener.Close()
	return ip, true
}
