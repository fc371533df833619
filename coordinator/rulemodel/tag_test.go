package rulemodel_test

import (
	"fmt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rulemodel"
	"github.com/wlmsim/wlmsim/wlm"
)

func ExampleTag() {
	rules := []*cluster.Rule{
		{WorkloadGroup: "jobs", Usernames: []string{"etl*"}},
		{WorkloadGroup: "shop", IndexPatterns: []string{"orders"}},
	}
	for _, profile := range []string{wlm.Profile310, wlm.ProfileReviewed} {
		switches, _ := wlm.SwitchesOf(profile)
		job := rulemodel.Tag(rules, switches, wlm.Principal{User: "etl_night"}, "orders")
		person := rulemodel.Tag(rules, switches, wlm.Principal{User: "alice"}, "orders-old")
		fmt.Printf("%s: %q %q\n", profile, job, person)
	}
	// Output:
	// 3.10: "jobs" ""
	// reviewed: "shop" "shop"
}
