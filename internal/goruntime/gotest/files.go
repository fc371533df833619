package gotest

import (
	"os"
	"path/filepath"
	"strings"
)

// filesPackage is the import path that the go command makes up for the files on its command line.
const filesPackage = "command-line-arguments"

// filesVariable is the environment variable that tells a rebuilt test binary which Go files the original go test
// command named in place of a package. The names are separated by slashes, which no file name contains.
const filesVariable = "WLMSIM_NAMED_FILES"

// Targets returns the arguments that select this binary's code for a go command in its directory: its
// import path, or the files that go test was given. The difference matters, because go test ignores the
// build constraints of the files that it is given. If those files are unknown, Targets returns the whole
// directory, and exact is false.
func Targets() (args []string, exact bool) {
	if importPath() != filesPackage {
		return []string{Package()}, true
	}
	if files := namedFiles(goCommandLine()); files != nil {
		return files, true
	}
	if files := os.Getenv(filesVariable); files != "" {
		return strings.Split(files, "/"), true
	}
	return []string{"."}, false
}

// Target returns the arguments of [Targets] as one string, for the end of a go test command that replays a failure.
func Target() string {
	args, _ := Targets()
	return strings.Join(args, " ")
}

// RebuiltEnv returns the environment variables with which a rebuilt binary has the same [Targets].
func RebuiltEnv() []string {
	if files, exact := Targets(); exact && importPath() == filesPackage {
		return []string{filesVariable + "=" + strings.Join(files, "/")}
	}
	return nil
}

// namedFiles returns the base names of the Go files that a go test command line names in place of a package. Those
// files are consecutive arguments, and are all in the test's directory. A Go file that comes later on the line is
// an argument for the test itself, and is left out.
func namedFiles(words []string) (files []string) {
	for _, word := range words {
		if strings.HasSuffix(word, ".go") && !strings.HasPrefix(word, "-") {
			files = append(files, filepath.Base(word))
		} else if files != nil {
			break
		}
	}
	return files
}
