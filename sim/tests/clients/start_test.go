package clients_test

import (
	"testing"

	"github.com/opensearch-project/opensearch-go/v5"
	"github.com/opensearch-project/opensearch-go/v5/opensearchapi"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestClientReports429(t *testing.T) {
	cluster := simtest.Live(t)
	client, err := opensearchapi.NewClient(opensearchapi.Config{Client: opensearch.Config{Addresses: cluster.URLs}})
	require.NoError(t, err)
	defer client.Close()

	cluster.Throttle(`{"next": 10}`)
	_, err = client.Search(t.Context(), nil)
	require.ErrorContains(t, err, "rejected_execution_exception")
}
