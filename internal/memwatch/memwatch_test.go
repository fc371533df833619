package memwatch

import (
	"fmt"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func statusWith(mebibytes int) string {
	return fmt.Sprintf("VmSize:\t %d kB\nVmRSS:\t %[1]d kB\nVmData:\t %[1]d kB\n", mebibytes<<10)
}

func TestEachKindOfLimitIsNoticed(t *testing.T) {
	for _, row := range []struct{ file, text, name string }{
		{"proc/self/limits", "Max data size  1073741824  unlimited  bytes\nMax address space  unlimited  unlimited  bytes\n", "ulimit -d"},
		{"proc/self/limits", "Max data size  unlimited  unlimited  bytes\nMax address space  1073741824  unlimited  bytes\n", "ulimit -v"},
		{"proc/meminfo", "MemTotal:  1048576 kB\n", "the machine's memory"},
		{"sys/fs/cgroup/a/memory.max", "1073741824\n", "the cgroup's limit"},
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n", "the cgroup's limit"},
	} {
		limits := readLimits(fstest.MapFS{
			statusFile:                     {Data: []byte(statusWith(224))},
			"proc/self/cgroup":             {Data: []byte("4:memory:/docker/c\n1:cpu:/\n0::/a/b\n")},
			"sys/fs/cgroup/a/b/memory.max": {Data: []byte("max\n")},
			row.file:                       {Data: []byte(row.text)},
		})
		require.NoError(t, checkRoom(limits, 700<<20), row.file)
		require.ErrorContains(t, checkRoom(limits, 900<<20), "1124 MiB needed, and "+row.name)
		require.NoError(t, check(statusWith(924), limits), row.file)
		require.EqualError(t, check(statusWith(925), limits), "out of memory: 925 MiB in use, and "+row.name+" is 1024 MiB")
	}
	require.Empty(t, readLimits(fstest.MapFS{}))
}
