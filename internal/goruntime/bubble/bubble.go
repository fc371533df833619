package bubble

import (
	"reflect"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"

	"github.com/wlmsim/wlmsim/internal/goruntime/stackdump"
)

// Run calls f in a new bubble and waits until all goroutines that f started have ended.
// If f does not return, or goroutines are left, it returns an *Error. The clock stops
// when f returns, so a goroutine that still sleeps is left. If Run is called in a
// bubble, it does not call f and returns an *Error of kind Nested.
func Run(f func()) error {
	b := bubbled{f: f}
	refused := enter(b.main)
	if b.ended.returned && refused == nil {
		return nil
	}
	failure := &Error{Kind: kindOf(b.ended, refused), Value: b.ended.value, Stack: b.ended.stack}
	switch {
	case failure.Kind == Refused:
		failure.Value = refused
	case failure.Kind != Nested && refused != nil:
		failure.Goroutines = Goroutines(idOf(refused))
	}
	return failure
}

// Wait blocks until all other goroutines of the bubble are blocked, and only the caller or the clock could wake
// them. It panics outside of a bubble, and if two goroutines of a bubble call it at the same time.
func Wait() { synctest.Wait() }

// ID returns the number of the caller's bubble, which stacks show as "synctest bubble
// 3". It returns 0 outside of a bubble. It takes a few microseconds.
func ID() uint64 {
	var buf [128]byte // the first line of a stack
	return stackdump.BubbleID(string(buf[:runtime.Stack(buf[:], false)]))
}

// bubbled is a function that runs in a bubble.
type bubbled struct {
	f     func()
	ended ending
}

// ending records how the function of a bubble has ended. The zero value means that it has not ended.
type ending struct {
	returned bool
	panicked bool
	exited   bool
	value    any    // the value of the panic
	stack    string // the stack trace of the panic
}

// main is the first goroutine of the bubble. It calls f on a second goroutine, so that a runtime.Goexit in f does
// not end this one. [enter] runs main with a zero testing.T, which cannot handle that.
func (b *bubbled) main() {
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.call()
	}()
	<-done
}

// call calls f and records how it ended.
func (b *bubbled) call() {
	defer func() {
		switch value := recover(); {
		case b.ended.returned:
		case value != nil:
			b.ended = ending{panicked: true, value: value, stack: string(debug.Stack())}
		default:
			// f neither returned nor panicked, so it called runtime.Goexit. Even after panic(nil),
			// recover would have returned a *runtime.PanicNilError.
			b.ended.exited = true
		}
	}()
	b.f()
	b.ended.returned = true
}

// kindOf returns the kind of a failed run. refused is the value with which synctest panicked, or nil. If the
// function panicked or exited, that takes precedence over any goroutines that it left blocked.
func kindOf(ended ending, refused any) Kind {
	switch {
	case ended.panicked:
		return Panicked
	case ended.exited:
		return Exited
	case ended.returned:
		return Leaked
	}
	return refusal(refused)
}

// enter runs main in a bubble and returns the value with which synctest panicked, or
// nil.
func enter(main func()) (refused any) {
	defer func() { refused = recover() }()
	var t testing.T // the zero value works if main neither panics nor exits
	synctest.Test(&t, func(*testing.T) { main() })
	return nil
}

// idOf returns the number of the bubble that synctest's panic value refers to, or 0 if it refers to none. The
// number is in unexported fields, so idOf uses reflection. Calling [ID] in every bubble instead would double the
// time of a successful Run.
func idOf(refused any) uint64 {
	v := reflect.ValueOf(refused)
	for _, field := range []string{"bubble", "id"} {
		if v.Kind() == reflect.Pointer {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
			return 0
		}
		v = v.FieldByName(field)
	}
	if !v.CanUint() {
		return 0
	}
	return v.Uint()
}
