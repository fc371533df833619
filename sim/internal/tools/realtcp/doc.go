// Realtcp records what Linux does with the bytes that are written to a TCP connection during a partition. The
// partition is an nftables filter in a new network namespace, so the command needs root, unshare, ip and nft. It
// takes four minutes, and prints one line of JSON for each case. The tests of sim/netsim replay those lines.
//
//	make real-tcp
package main
