package scenario

import (
	"fmt"
	"strings"
	"time"
)

// ExplainThreeDots returns a message about a range with three dots, such as 0s...30ms. The third dot is read as a
// decimal point, giving 0s..0.30ms, although the author may have meant 0s..30ms. It returns "" for any other text.
func ExplainThreeDots(text string) string {
	low, high, found := strings.Cut(text, "...")
	if _, err := time.ParseDuration("." + high); !found || err != nil {
		return ""
	}
	return fmt.Sprintf("%s has three dots, so it is read as %s..0.%s: write that, or %[2]s..%[3]s", text, low, high)
}
