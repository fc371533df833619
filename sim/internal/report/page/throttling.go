package page

import (
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
)

// throttlingTables has the tables of packages throttlekey and throttleby for the scripts of a page.
type throttlingTables struct {
	Keys       [throttlekey.Count]throttlekey.Key `json:"keys"`
	Attributes []attribute                        `json:"attributes"`
}

type attribute struct {
	Key    string `json:"key"`
	Plural string `json:"plural"`
}

func newThrottlingTables() throttlingTables {
	tables := throttlingTables{Keys: throttlekey.All()}
	for _, a := range throttleby.All() {
		tables.Attributes = append(tables.Attributes, attribute{a.Key, a.Plural})
	}
	return tables
}
