package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

const (
	lagLimit    = 1
	lagSearches = 3
	// holdPath is the route that makes a node wait just before it creates a new group's counters. That is the end
	// of the registration lag, in which searches already see the group but its counters do not exist yet. Waiting
	// at the lag's start, applier.published, would not do, because every change of the cluster state passes there.
	// The chosen point also reports the new group's ID, which the demo needs while the request to create the group
	// is still waiting.
	holdPath = "/_wlmsim/holds/" + string(probe.MapWriteBegin)
)

// ShowLag holds the node at url in the registration lag of a new group. It sends the same searches during
// and after the lag, and writes a table to out. The node must allow holds, and [Run] must have come first.
func ShowLag(ctx context.Context, url string, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer http.DefaultClient.CloseIdleConnections()

	n := node(url)
	during := &burst{user: "carol", sent: lagSearches, limit: lagLimit}
	if err := n.searchInLag(ctx, during); err != nil {
		return err
	}
	countedDuring, err := n.throttled(ctx, during.group)
	if err != nil {
		return err
	}

	after := &burst{user: during.user, group: during.group, sent: lagSearches, limit: lagLimit}
	n.search(ctx, after)
	countedAfter, err := n.throttled(ctx, after.group)
	if err != nil {
		return err
	}

	fmt.Fprintf(out, "\nThe registration lag: a node is held after it has published a new group with\n"+
		"a limit of %d, and before its listener creates the group's counters.\n", lagLimit)
	writeTable(out, table.Row{"searches", "sent", "200", "429", "total_throttled"},
		append(during.row("in the lag"), countedDuring), append(after.row("after it"), countedAfter))

	err = errors.Join(during.checkStatuses(), checkThrottled(countedDuring, 0),
		after.checkStatuses(), checkThrottled(countedAfter, lagSearches-lagLimit))
	if err != nil {
		return fmt.Errorf("the registration lag: %w", err)
	}
	fmt.Fprintln(out, "In the lag, the limit already holds, but its 429s are not counted.")
	fmt.Fprintln(out, "In 3.10, a cluster's first limit holds only once the listener has seen it.")
	return nil
}

// searchInLag creates a group, and sends the burst b in that group while the node is held in the group's
// registration lag. It returns when the lag is over.
func (n node) searchInLag(ctx context.Context, b *burst) (err error) {
	if err := n.call(ctx, http.MethodPut, holdPath, "", new(any)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	created := make(chan error, 1)
	go func() {
		_, err := n.createGroup(ctx, "reports", b.limit)
		if err != nil {
			cancel()
		}
		created <- err
	}()
	if b.group, err = n.awaitHeld(ctx); err == nil {
		n.search(ctx, b)
		err = n.call(ctx, http.MethodDelete, holdPath, "", new(any))
	}
	if err != nil {
		cancel()
	}
	return errors.Join(<-created, err)
}

// awaitHeld returns once the node is waiting at the point that [holdPath] names. The result is the ID of the group
// whose counters the node is about to create.
func (n node) awaitHeld(ctx context.Context) (group string, err error) {
	for {
		var hold struct {
			Parked []struct {
				Group string `json:"group"`
			} `json:"parked"`
		}
		if err := n.call(ctx, http.MethodGet, holdPath, "", &hold); err != nil {
			return "", err
		}
		if len(hold.Parked) > 0 {
			return hold.Parked[0].Group, nil
		}
		time.Sleep(pollInterval)
	}
}
