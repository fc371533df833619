package narration

import "fmt"

// Resends returns the clause that follows the status of an update or deletion which its node has sent again n
// times. It returns "" if n is 0.
func Resends(n int) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "sent twice, because the leader's process ended; the first copy may have taken effect"
	}
	return fmt.Sprintf("sent %d times, because the leaders' processes ended; each earlier copy may have taken effect", n+1)
}
