package applier_test

import (
	"context"
	"fmt"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
)

// Before are called before the new version is readable, Listeners after.
func Example() {
	var a *applier.Applier
	show := func(name string) []applier.Listener {
		return []applier.Listener{{Name: name, Change: func(prev, next *cluster.State) error {
			fmt.Printf("%s: from %d to %d, readable: %d\n", name, prev.Version(), next.Version(), a.State().Version())
			return nil
		}}}
	}
	a = applier.New(applier.Config{Before: show("settings"), Listeners: show("wlm")})
	defer a.Close()

	next, err := cluster.Apply(cluster.Empty(), &cluster.PutNode{Node: cluster.Node{Name: "m1", ID: "1"}})
	if err != nil {
		fmt.Println(err)
		return
	}

	if err := a.Enqueue(next); err != nil {
		fmt.Println(err)
	}
	if err := a.Wait(context.Background(), 1); err != nil {
		fmt.Println(err)
	}
	// Output:
	// settings: from 0 to 1, readable: 0
	// wlm: from 0 to 1, readable: 1
}
