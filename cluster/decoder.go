package cluster

import (
	"encoding/json"
	"strings"
)

// Decoder decodes commands and states. The zero value rejects every unknown field, as [DecodeCommand]
// and [DecodeState] do.
type Decoder struct {
	// OnUnknownField, if set, makes the decoder skip the unknown fields of a workload group,
	// so that one stored group cannot keep a node from starting. It is called with the name
	// of the group and of the first such field.
	OnUnknownField func(group, field string)
}

// decodeBody decodes a command, or one group, rule, index or node of a state, into v.
func (d Decoder) decodeBody(body []byte, v any) error {
	err := decodeStrict(body, v)
	if err == nil || d.OnUnknownField == nil {
		return err
	}
	// encoding/json has no error type for an unknown field, so the error's text is parsed.
	field, unknown := strings.CutPrefix(err.Error(), "json: unknown field ")
	name := groupNameIn(v)
	if !unknown || name == nil {
		return err
	}
	if err := json.Unmarshal(body, v); err != nil {
		return err
	}
	d.OnUnknownField(*name, strings.Trim(field, `"`))
	return nil
}

// groupNameIn returns a pointer to the group name in v, if v is a workload group or a command that
// creates or updates one. Otherwise it returns nil.
func groupNameIn(v any) *string {
	switch v := v.(type) {
	case *Group:
		return &v.Name
	case *CreateGroup:
		return &v.Group.Name
	case *UpdateGroup:
		return &v.Name
	}
	return nil
}
