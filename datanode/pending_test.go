package datanode_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/datanode"
)

func TestBusyUntilFollowsTheRunningSearches(t *testing.T) {
	inBubble(t, datanode.Config{Workers: 2}, func(t *testing.T, f *fixture) {
		require.Zero(t, f.BusyUntil())
		began := time.Now()
		ctx, cancel := context.WithCancel(t.Context())
		long := f.start(ctx, request("long", time.Hour, 0))
		short := f.start(t.Context(), request("short", time.Minute, 0))
		require.Equal(t, time.Hour, f.BusyUntil().Sub(began))

		cancel()
		<-long
		require.Equal(t, time.Minute, f.BusyUntil().Sub(began), "a cancelled search is not due any more")

		<-short
		time.Sleep(time.Hour)
		require.Equal(t, time.Minute, f.BusyUntil().Sub(began), "an idle pool says when it last worked")
	})
}
