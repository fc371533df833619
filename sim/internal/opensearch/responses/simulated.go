package responses

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/wlm"
)

// Simulate plays the requests of a list to a new simulated node.
func Simulate(ctx context.Context, list []Exchange) ([]Exchange, error) {
	profile, err := wlm.ProfileNamed(wlm.Profile310)
	if err != nil {
		return nil, err
	}
	c, err := live.Up(ctx, live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: live.NodeOptions{Profile: profile}})
	if err != nil {
		return nil, err
	}
	played, err := Play(ctx, "http://"+c.Members[0].Addresses().HTTP, list, 0)
	return played, errors.Join(err, c.Close())
}
