package memwatch

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
)

const (
	statusFile = "proc/self/status"
	resident   = "VmRSS:"
)

// limit is one limit on the memory of this process, such as ulimit -v. bytes is the limit itself, and atStart is
// how much of it the process was using when the limit was read.
type limit struct {
	name           string
	measure        string // the label of the line in statusFile that the limit applies to, such as "VmRSS:"
	bytes, atStart int64
}

func (l limit) room() int64 { return l.bytes - l.atStart }

// readLimits returns the limits that are set and that the process has not reached yet. It returns none without /proc.
func readLimits(root fs.FS) (limits []limit) {
	status, ulimits := readText(root, statusFile), readText(root, "proc/self/limits")
	add := func(name, measure string, bytes int64) {
		if l := (limit{name, measure, bytes, kilobytesAfter(status, measure)}); l.room() > 0 {
			limits = append(limits, l)
		}
	}
	add("ulimit -d", "VmData:", numberAfter(ulimits, "Max data size"))
	add("ulimit -v", "VmSize:", numberAfter(ulimits, "Max address space"))
	add("the machine's memory", resident, kilobytesAfter(readText(root, "proc/meminfo"), "MemTotal:"))
	for _, file := range cgroupLimitFiles(readText(root, "proc/self/cgroup")) {
		add("the cgroup's limit", resident, numberAfter(readText(root, file), ""))
	}
	return limits
}

// cgroupLimitFiles returns the paths of the files with the memory limits of the process's cgroups and their
// parents, for cgroup v1 and v2. cgroups is the content of /proc/self/cgroup.
func cgroupLimitFiles(cgroups string) (files []string) {
	for line := range strings.Lines(cgroups) {
		_, entry, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(entry, ":")
		var name string
		switch controller {
		case "": // An entry of cgroup v2 names no controller.
			name = "memory.max"
		case "memory":
			name = "memory.limit_in_bytes"
		default:
			continue
		}
		dir := path.Join("sys/fs/cgroup", controller)
		for part := range strings.SplitSeq(group, "/") {
			dir = path.Join(dir, part)
			files = append(files, path.Join(dir, name))
		}
	}
	return files
}

func readText(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, name) // A missing file sets no limit.
	return string(text)
}

// numberAfter returns the number that follows a label.
func numberAfter(text, label string) (n int64) {
	_, rest, _ := strings.Cut(text, label)
	_, _ = fmt.Sscan(rest, &n) // This leaves 0 for "unlimited" and "max".
	return n
}

// kilobytesAfter returns, in bytes, the kB that follow a label.
func kilobytesAfter(text, label string) int64 { return numberAfter(text, label) << 10 }
