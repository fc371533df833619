package scenario

import "time"

// This file has the limit on the length of a run. Package scenario applies it to the times that
// a file states, and the player to the retries that really happen.

// MaxRunLength is the longest simulated time of a run. Even idle nodes cost CPU time, for their heartbeats.
const MaxRunLength = 31 * 24 * time.Hour
