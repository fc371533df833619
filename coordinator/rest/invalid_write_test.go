package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
)

func TestInvalidWritesStoreNothing(t *testing.T) {
	bulk := func(action string) string { return "POST /books/_bulk " + action + "\n{\"n\":9}\n" }
	rows := []struct {
		name, request string
		status        int
		body          string
	}{
		{"create with op_type index", bulk(`{"create":{"_id":"1","op_type":"index"}}`), 200, `"create":.*"status":409`},
		{"index with op_type create", bulk(`{"index":{"_id":"1","op_type":"create"}}`), 200, `"status":409`},
		{"index with an empty ID", bulk(`{"index":{"_id":""}}`), 200, `"status":400.*must not be empty`},
		{"create with an empty ID", bulk(`{"create":{"_id":""}}`), 200, `"status":400.*must not be empty`},
		{"delete with an empty ID", bulk(`{"delete":{"_id":""}}`), 400, "id is missing"},
		{"external version", "PUT /books/_create/8?version=4&version_type=external {}", 400, "only support internal"},
		{"external version in bulk", bulk(`{"create":{"_id":"8","version":4,"version_type":"external"}}`), 400, "only support internal"},
		{"explicit version", "PUT /books/_doc/8?op_type=create&version=4 {}", 400, "explicit versions"},
		{"sequence number", "PUT /books/_create/1?if_seq_no=0&if_primary_term=1 {}", 400, "compare and set"},
		{"Latin-1 alias", "PUT /books/_alias/b%FC", 400, "UTF-8"},
		{"Latin-1 index", "PUT /b%FC", 400, "UTF-8"},
		{"Latin-1 group", "DELETE /_wlm/workload_group/b%FC", 400, "UTF-8"},
		{"Latin-1 ID", "PUT /books/_doc/b%FC {}", 400, "UTF-8"},
		{"Latin-1 routing", "PUT /books/_doc/2?routing=b%FC {}", 400, "UTF-8"},
		{"Latin-1 index in the query", "POST /_bulk?index=b%FC {\"index\":{}}\n{}\n", 400, "UTF-8"},
		{"Latin-1 ID in bulk", bulk("{\"index\":{\"_id\":\"b\xfc\"}}"), 400, "UTF-8"},
		{"Latin-1 document", "PUT /books/_doc/2 {\"t\":\"b\xfc\"}", 400, "not valid JSON"},
		{"Latin-1 mapping", "PUT /books/_mapping {\"properties\":{\"b\xfc\":{}}}", 400, "UTF-8"},
		{"half a surrogate pair", `PUT /new {"aliases":{"b\ud800":{}}}`, 400, "not valid JSON"},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			w := strictLibrary(t)
			before := bodyOf(w.send("GET /books/_search"))

			r := w.send(row.request)

			require.Equal(t, row.status, r.Code, r.Body)
			require.Regexp(t, row.body, bodyOf(r))
			require.Zero(t, w.cluster.Proposed())
			require.Equal(t, before, bodyOf(w.send("GET /books/_search")))
		})
	}
}

func TestBulkWaitsOnceForAnIndexAndReportsEachItem(t *testing.T) {
	w := strictLibrary(t)
	w.cluster.broken = cluster.Errorf(cluster.QueueTimeout, "nothing was changed")
	items := strings.Repeat("{\"index\":{\"_index\":\"new\"}}\n{}\n", 3) + "{\"index\":{\"_id\":null}}\n{}\n"

	require.Regexp(t, `("status":503.*){3}"status":201`, bodyOf(w.send("POST /books/_bulk "+items)))
	require.Equal(t, 1, w.cluster.Proposed())
}
