package draws

import (
	"cmp"
	"strconv"
	"time"
)

// Widths has the widths of the ranges in a step's at and for, or 0 for a constant. The step's own fields hold the
// lower ends. For example, at: 1s..3s is stored as an at of 1s and a width of 2s.
type Widths struct{ At, For time.Duration }

// Holder lets an exported type, a scenario's step, store [Widths] without getting an exported field or method. The
// type embeds Holder under an unexported alias.
type Holder struct{ widths Widths }

func (h *Holder) heldWidths() *Widths { return &h.widths }

// WidthsOf returns the widths in a value that embeds a [Holder].
func WidthsOf(step interface{ heldWidths() *Widths }) *Widths { return step.heldWidths() }

// StepPath returns the path by which --set selects a step, given its id or "" and its index in the file.
func StepPath(id string, index int) string { return "steps." + cmp.Or(id, strconv.Itoa(index+1)) }
