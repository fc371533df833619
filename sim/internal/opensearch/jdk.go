package opensearch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// minJava is the oldest version of Java for which the sources in the directory java are written.
const minJava = 25

// jdkFolders are the places where the systems and the usual tools install JDKs.
var jdkFolders = []string{
	"/usr/lib/jvm/*",
	"/Library/Java/JavaVirtualMachines/*/Contents/Home",
	"/opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home",
	"/usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home",
	`C:\Program Files\*\jdk*`,
	"~/.sdkman/candidates/java/*",
	"~/.jdks/*",
}

// ErrNoJDK is the error of [Start] if there is no JDK that is new enough.
var ErrNoJDK = errors.New("no JDK")

// FindJDK returns the directory of a JDK that is new enough. It tries JAVA_HOME first, then the JDK
// of the javac in PATH, and then the usual installation directories, newest version first. If none has such a JDK,
// the error wraps [ErrNoJDK].
func FindJDK() (string, error) {
	var homes []string
	if home := os.Getenv("JAVA_HOME"); home != "" {
		homes = append(homes, home)
	}
	if javac, err := exec.LookPath("javac"); err == nil {
		if javac, err = filepath.EvalSymlinks(javac); err == nil {
			homes = append(homes, filepath.Dir(filepath.Dir(javac)))
		}
	}

	user, _ := os.UserHomeDir()
	var installed []string
	for _, pattern := range jdkFolders {
		if rest, below := strings.CutPrefix(pattern, "~"); below {
			pattern = user + rest
		}
		found, _ := filepath.Glob(pattern) // fails only for a malformed pattern
		installed = append(installed, found...)
	}
	slices.SortStableFunc(installed, func(a, b string) int { return javaVersion(b) - javaVersion(a) })

	var old []string
	for _, home := range append(homes, installed...) {
		switch version := javaVersion(home); {
		case version >= minJava:
			return home, nil
		case version > 0:
			old = append(old, fmt.Sprintf("Java %d in %s", version, home))
		}
	}

	found := ""
	if len(old) > 0 {
		found = ", not " + strings.Join(slices.Compact(old), " or ")
	}
	return "", fmt.Errorf("%w: wlmsim runs OpenSearch on version %d or newer%s: install one, or set JAVA_HOME to its directory",
		ErrNoJDK, minJava, found)
}

var javaRelease = regexp.MustCompile(`(?m)^JAVA_VERSION="(?:1\.)?([0-9]+)`)

// javaVersion returns the version of the JDK in a folder, or 0 if there is none. A
// runtime without a compiler is no JDK.
func javaVersion(home string) int {
	if _, err := os.Stat(tool(home, "javac")); err != nil {
		return 0
	}
	release, _ := os.ReadFile(filepath.Join(home, "release"))
	match := javaRelease.FindSubmatch(release)
	if match == nil {
		return 0
	}
	version, _ := strconv.Atoi(string(match[1]))
	return version
}

func tool(home, name string) string {
	if runtime.GOOS == "windows" {
		name += ".exe"
	}
	return filepath.Join(home, "bin", name)
}
