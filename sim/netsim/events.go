package netsim

// event is the arrival of a datagram, of a packet on a kept connection, or of the first
// message in one direction of a stream.
type event struct {
	at   int64 // nanoseconds since the creation of the network
	seq  uint64
	half *half
	gram *datagram
	kept *keptPacket
}
