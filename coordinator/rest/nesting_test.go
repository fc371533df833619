package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
)

func TestAcceptedNestingCanBeReadBack(t *testing.T) {
	for _, depth := range []int{990, 1000, 9995, 9997} {
		w := newWorld(t, func(c *rest.Config) { c.Documents = documents.NewStore(documents.Capacity) })
		require.Equal(t, 201, w.do("PUT", "/a/_doc/1", `{}`).Code)
		deep := `{"n":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + `}`
		writes := []struct{ method, path, body string }{
			{"PUT", "/b", `{"mappings":{"_meta":` + deep + `}}`},
			{"PUT", "/a/_mapping", `{"_meta":` + deep + `}`},
			{"PUT", "/a/_doc/2", deep},
			{"POST", "/a/_update/1", `{"doc":` + deep + `}`},
		}

		for _, r := range writes {
			response := w.do(r.method, r.path, r.body)
			if depth < 1000 {
				require.Less(t, response.Code, 300, r.path)
			} else {
				require.Equal(t, 400, response.Code, r.path)
				require.Contains(t, response.Body.String(), "exceeds the maximum allowed (1000)", r.path)
			}
		}
		require.Contains(t, w.do("POST", "/a/_bulk", "{\"index\":{}}\n"+deep+"\n{\"index\":{}}\n{}\n").Body.String(), `"status":201`)

		for _, path := range []string{"/_mapping", "/_cluster/state", "/a/_search", "/a/_doc/1"} {
			require.Equal(t, 200, w.do("GET", path, "").Code, path)
		}
	}
}
