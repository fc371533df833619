package clients_test

import (
	"math/rand/v2"
	"time"

	"github.com/opensearch-project/opensearch-go/v5"
)

func patiently(config *opensearch.Config) {
	config.DiscoverNodesOnStart = new(false) // after which v5.2.3 would not retry
	config.RetryOnStatus, config.MaxRetries = []int{429, 502, 503, 504}, 4
	config.RetryBackoff = func(attempt int) time.Duration {
		least := 50 * time.Millisecond << attempt
		return least + rand.N(least)
	}
}
