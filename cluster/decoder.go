package cluster

import (
	"encoding/json"
	"strings"
)

// Decoder decodes commands and states. The zero value is as strict as [DecodeCommand] and
// [DecodeState].
type Decoder struct {
	// OnUnknownField, if set, makes the decoder skip the unknown fields of a workload group,
	// so that one stored group cannot keep a node from starting. It is called with the name
	// of the group and of the first such field.
	OnUnknownField func(group, field string)
}

// decodeBody decodes a command or an entry of a state.
func (d Decoder) decodeBody(body []byte, v any) error {
	err := decodeStrict(body, v)
	if err == nil || d.OnUnknownField == nil {
		return err
	}
	// The message is parsed because encoding/json has no type for this error.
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

// groupNameIn returns the name field of a value that describes a group, or nil.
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
