package gotest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// Setting returns the value of a build flag of this binary, such as "-tags", or "".
func Setting(flag string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == flag {
				return s.Value
			}
		}
	}
	return ""
}

// RebuildFlags returns the flags with which go test -c builds this binary again, given its arguments.
func RebuildFlags(args []string) (flags []string, err error) {
	inherited := []string{"-race", "-msan", "-asan", "-tags", "-trimpath", "-gcflags", "-ldflags", "-asmflags"}
	for _, flag := range inherited {
		if value := Setting(flag); value != "" {
			flags = append(flags, flag+"="+value)
		}
	}

	// Look for the other flags on the go command's line, because the binary does not record them.
	words := goCommandLine()
	if strings.Contains(os.Getenv("GOFLAGS"), "-overlay") {
		words = append(words, "-overlay")
	}
	for i, word := range words {
		flag, value, hasValue := strings.Cut(word, "=")
		flag = strings.Replace(flag, "--", "-", 1)
		switch flag {
		case "-overlay", "-modfile", "-toolexec":
			return nil, fmt.Errorf("it cannot keep the flag %s", flag)
		case "-ldflags", "-mod":
			if !hasValue {
				value = words[i+1] // The split command line ends with "", so this index exists.
			}
			flags = append(flags, flag+"="+value)
		}
	}

	flags = stripped(flags)

	for _, arg := range args {
		// Pass -fuzz on, because it makes the go command instrument the code.
		if target, fuzzes := strings.CutPrefix(arg, "-test.fuzz="); fuzzes {
			flags = append(flags, "-fuzz="+target)
		}
	}

	if mode := testing.CoverMode(); mode != "" {
		flags = append(flags, "-covermode="+mode)
	}
	if packages := coveredPackages(); packages != "" {
		flags = append(flags, "-coverpkg="+packages)
	}
	return flags, nil
}

// stripped returns build flags that also leave out the symbol table and DWARF, which saves much of the linker's
// time. go test does that for a binary that it only runs, but not with -c.
func stripped(flags []string) []string {
	var result []string
	if !mayHaveUnrecordedLinkerFlags() {
		result = append(result, "-ldflags=-s")
	}
	for _, flag := range flags {
		if strings.HasPrefix(flag, "-ldflags=") { // The go command uses only the last -ldflags, so each needs the -s.
			flag += " -s"
		}
		result = append(result, flag)
	}
	return result
}

// mayHaveUnrecordedLinkerFlags reports whether GOFLAGS may contain an -ldflags that this binary has not recorded,
// as happens with -trimpath. Passing -ldflags=-s to the rebuild would then silently replace the user's flag.
func mayHaveUnrecordedLinkerFlags() bool {
	if Setting("-trimpath") == "" {
		return false
	}
	goFlags, err := exec.Command("go", "env", "GOFLAGS").Output() // This includes what go env -w has set.
	return err != nil || strings.Contains(string(goFlags), "-ldflags")
}

// goCommandLine returns the words of the go command that runs this binary. It returns nil if another
// program does, and on any system but Linux.
func goCommandLine() []string {
	parent, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", os.Getppid()))
	if words := strings.Split(string(parent), "\x00"); filepath.Base(words[0]) == "go" {
		return words
	}
	return nil
}

// testMainSource returns the source of this binary's main function, which go test leaves beside it. It
// returns nil for a binary from go test -c.
func testMainSource() []byte {
	source, _ := os.ReadFile(filepath.Join(filepath.Dir(os.Args[0]), "_testmain.go"))
	return source
}

var selectedPackages = regexp.MustCompile(`(?s)Covered = " in .*CoverSelectedPackages = \[\]string\{(.*?)\}`)

// coveredPackages returns the packages that -coverpkg has selected. The binary does not record them, so they are
// read from the source of its generated main function.
func coveredPackages() string {
	if m := selectedPackages.FindSubmatch(testMainSource()); m != nil {
		return strings.NewReplacer(`"`, "", " ", "").Replace(string(m[1]))
	}
	return ""
}
