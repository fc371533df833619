package scenario

import "time"

// MaxRunLength is the longest simulated time of a run. Even idle nodes cost CPU time, for their heartbeats.
// Validation applies it to the times that a file states, and the player to the retries that really happen.
const MaxRunLength = 31 * 24 * time.Hour
