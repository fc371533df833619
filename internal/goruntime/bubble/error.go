package bubble

import (
	"fmt"
	"strings"
)

// Kind is the kind of an [Error].
type Kind int

// These are the kinds of [Error]. If several apply, the earliest cause counts: if a panic leaves goroutines
// behind, the kind is Panicked.
const (
	// Deadlocked: the function did not return, all goroutines are blocked, and there is
	// no timer.
	Deadlocked Kind = iota + 1
	// Leaked: the function returned, but other goroutines did not end.
	Leaked
	// Panicked: the function panicked.
	Panicked
	// Exited: the function called runtime.Goexit, as FailNow does.
	Exited
	// Nested: Run was called in a bubble.
	Nested
	// Refused: synctest panicked for another reason, which is in Value.
	Refused
)

// String returns the kind in lower case.
func (k Kind) String() string {
	names := [...]string{"", "deadlocked", "leaked", "panicked", "exited", "nested", "refused"}
	if k <= 0 || int(k) >= len(names) {
		return fmt.Sprintf("kind %d", int(k))
	}
	return names[k]
}

// Error says how a bubble failed.
type Error struct {
	Kind Kind
	// Value is the value of the panic if Kind is Panicked or Refused.
	Value any
	// Stack is the stack of the panic if Kind is Panicked.
	Stack string
	// Goroutines are the blocked goroutines, sorted by ID.
	Goroutines []Goroutine
}

// maxNamed is the most goroutines that the text of an [Error] lists. The others are only counted.
const maxNamed = 20

// Error returns the cause, then the first blocked goroutines, one per line.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("bubble: " + e.headline())
	for i, g := range e.Goroutines {
		if i == maxNamed {
			fmt.Fprintf(&b, "\n\tand %d more", len(e.Goroutines)-maxNamed)
			break
		}
		b.WriteString("\n\t" + g.String())
	}
	return b.String()
}

func (e *Error) headline() string {
	switch e.Kind {
	case Deadlocked:
		return fmt.Sprintf("all %d goroutines are blocked", len(e.Goroutines))
	case Leaked:
		return fmt.Sprintf("the function returned, %d goroutines are still blocked", len(e.Goroutines))
	case Panicked:
		return fmt.Sprintf("the function panicked: %v%s", e.Value, e.leftover())
	case Exited:
		return "the function called runtime.Goexit" + e.leftover()
	case Nested:
		return "run was called from within a bubble"
	default:
		return fmt.Sprintf("synctest panicked: %v", e.Value)
	}
}

func (e *Error) leftover() string {
	if len(e.Goroutines) == 0 {
		return ""
	}
	return fmt.Sprintf("; %d goroutines are still blocked", len(e.Goroutines))
}

// Unwrap returns the value of the panic if it is an error.
func (e *Error) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// refusal returns the kind of failure if synctest has panicked with value before the function ended. It goes by
// the text of the value, because synctest's errors have no exported types.
func refusal(value any) Kind {
	text := fmt.Sprint(value)
	switch {
	case strings.Contains(text, "within a synctest bubble"):
		return Nested
	case strings.HasPrefix(text, "deadlock"):
		return Deadlocked
	default:
		return Refused
	}
}
