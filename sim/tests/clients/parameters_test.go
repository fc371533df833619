package clients_test

import (
	"slices"
	"strings"
	"testing"
)

// No parameter of the API specification gets "unrecognized parameter".
func TestRoutesAcceptEverySpecifiedParameter(t *testing.T) {
	doc := loadOpenAPISpec(t)
	// The specification lists source everywhere, but OpenSearch accepts it only in place of a body.
	global := []string{"error_trace", "filter_path", "format", "human", "pretty", "source"}
	for _, route := range servedRoutes(t) {
		for _, method := range route.Methods {
			specified := doc.operation(route.Pattern, method)
			if specified == nil {
				continue
			}
			for _, param := range specified.Operation.Parameters {
				name := param.Value.Name
				accepted := slices.Contains(route.Params, name) || slices.Contains(global, name) || strings.Contains(route.Pattern, "{"+name+"}")
				if param.Value.In == "query" && !accepted {
					t.Errorf("%s %s does not accept %s", method, route.Pattern, name)
				}
			}
		}
	}
}
