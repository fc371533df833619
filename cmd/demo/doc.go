// Command demo runs `wlmsim demo` with the given binary. It remains for scripts written
// against earlier releases.
package main
