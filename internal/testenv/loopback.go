package testenv

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// OwnLoopback returns a loopback IP address that other tests are unlikely to use, so that none of them
// takes the port of a node that is down. On systems such as macOS, which have no second loopback
// address, it returns 127.0.0.1 and false.
func OwnLoopback() (ip string, ok bool) {
	ip = fmt.Sprintf("127.1.%d.%d", rand.IntN(256), 1+rand.IntN(254))
	listener, err := net.Listen("tcp", ip+":0")
	if err != nil {
		return "127.0.0.1", false
	}
	listener.Close()
	return ip, true
}
