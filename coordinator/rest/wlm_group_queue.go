package rest

import (
	"cmp"
	"encoding/json/jsontext"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// queuedGroupBody is a [groupBody] for a version of OpenSearch that has request queues. To the others, "queue" is an
// unknown field.
type queuedGroupBody struct {
	groupBody
	Queue nullable[map[string]jsontext.Value] `json:"queue"`
}

func (c *call) decodeGroup() (body queuedGroupBody, err error) {
	if c.config.Switches.Queue == wlm.QueueWaits {
		err = c.decode(&body)
	} else {
		err = c.decode(&body.groupBody)
	}
	return body, err
}

// queuePatch parses a workload group's "queue" object. Null, an empty object and a null size remove the queue. As in
// OpenSearch, an unknown key is accepted if its value is null.
func (c *call) queuePatch(given map[string]jsontext.Value) (patch cluster.Optional[cluster.Queue], err error) {
	flat := map[string]jsontext.Value{}
	if err := flattenThrottling(flat, "", given, maxThrottlingDepth); err != nil {
		return patch, err
	}
	patch.Given = len(flat) == 0
	for _, key := range slices.Sorted(maps.Keys(flat)) {
		switch isSize := key == cluster.QueueSizeKey; {
		case flat[key].Kind() == 'n':
			patch.Given = patch.Given || isSize
		case !isSize:
			return patch, cluster.Errorf(cluster.IllegalArgument, "Unknown queue setting: %s", shorten(key))
		default:
			queue, err := cluster.ParseQueue(shorten(plain(flat[key])))
			if err != nil {
				return patch, err
			}
			patch = cluster.Give(queue)
		}
	}
	if c.config.QueueRefusal != nil && patch.Value.Size() > 0 {
		return patch, cluster.Errorf(cluster.IllegalArgument, "%v", c.config.QueueRefusal)
	}
	return patch, nil
}

// errorBeforeQueue returns the error that OpenSearch reports in place of an error in a group's queue, or nil. When it
// creates a group, it validates the resiliency mode and the whole throttling first.
func errorBeforeQueue(given *cluster.UpdateGroup, creates bool) error {
	if !creates {
		return nil
	}
	mode := cluster.UpdateGroup{ResiliencyMode: given.ResiliencyMode}
	return cmp.Or(mode.Validate(), given.Form.Check(given.Throttling.Merge(nil)))
}
