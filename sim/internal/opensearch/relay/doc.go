// Package relay carries the TCP connections of real OpenSearch nodes, so that a scenario can delay, block or break
// them. Each node listens on ports that no one else knows, and publishes those of its relays. Start reading at
// [Network].
//
//	network := relay.NewNetwork()
//	defer network.Close()
//	port, err := network.Listen("d1")
//	...
//	port.Forward(ownAddress) // Others connect to port.Address().
//	heal := network.Partition(relay.Links{{"m1", "d1"}: true, {"d1", "m1"}: true})
//
// A relay does not parse the bytes, so requests, responses and failure detection all meet the same faults. It learns
// who has opened a connection from a [Signature] in its first bytes. A connection without one is a client's.
//
// The relays differ from a real network in two ways. A link that heals delivers at once, without TCP's backoff. And
// a partition in one direction blocks no acknowledgements.
//
// All methods are safe for concurrent use. The relays listen only on the loopback address.
package relay
