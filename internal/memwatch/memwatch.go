package memwatch

import (
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"time"

	"github.com/wlmsim/wlmsim/internal/periodic"
)

// interval is the time between two polls. [Watch] gives up when an eighth of the memory is left, and the interval
// is so short that a process seldom allocates that much between two polls.
const interval = 20 * time.Millisecond

// Watch calls exit, on another goroutine, when seven eighths of the available memory are used.
// From five eighths on, garbage is collected more often. stop undoes both. Watch does not call exit
// while the process has less than [smallProcess] bytes resident.
func Watch(exit func(error)) (stop func()) {
	root := os.DirFS("/")
	limits := readLimits(root)
	if len(limits) == 0 {
		return func() {}
	}
	room := int64(math.MaxInt64)
	for _, l := range limits {
		room = min(room, l.room())
	}
	before := debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), room/8*5))
	stopPolling := periodic.Every(interval, func() {
		if err := check(readText(root, statusFile), limits); err != nil {
			exit(err)
		}
	})
	return func() {
		stopPolling()
		debug.SetMemoryLimit(before)
	}
}

// smallProcess is the resident size below which [Watch] never reports a lack of memory. Threads reserve much
// address space that they never use, so a small process can come close to a ulimit although its input needs little
// memory.
const smallProcess = 128 << 20

func check(status string, limits []limit) error {
	if kilobytesAfter(status, resident) < smallProcess {
		return nil
	}
	for _, l := range limits {
		if used := kilobytesAfter(status, l.measure); used > l.bytes-l.room()/8 {
			return fmt.Errorf("out of memory: %d MiB in use, and %s is %d MiB", used>>20, l.name, l.bytes>>20)
		}
	}
	return nil
}

// CheckRoom returns an error unless an allocation fits. It is for allocations so large that the process
// would crash before [Watch] noticed.
func CheckRoom(bytes int64) error { return checkRoom(readLimits(os.DirFS("/")), bytes) }

func checkRoom(limits []limit, bytes int64) error {
	for _, l := range limits {
		if bytes > l.room()-l.bytes/16 {
			return fmt.Errorf("out of memory: %d MiB needed, and %s is %d MiB",
				(l.atStart+bytes)>>20, l.name, l.bytes>>20)
		}
	}
	return nil
}
