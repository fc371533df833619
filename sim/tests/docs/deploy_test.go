package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// Every release's workflow runs make build in a clone inside the user's repository. The clone here has
// the real Makefile, and a build tool that only prints GOWORK.
func TestMakeBuildIgnoresOnlyAWorkspaceWithoutTheClone(t *testing.T) {
	testenv.Slow(t)
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	makefile, err := os.ReadFile("../../../Makefile")
	require.NoError(t, err)
	const tool = `package main; import "os"; func main() { println("GOWORK=" + os.Getenv("GOWORK") + ".") }`
	for _, row := range []struct{ name, use, want string }{
		{"the root module", "use .", "GOWORK=off."},
		{"another module", "use ./service", "GOWORK=off."},
		{"the clone", "use ./.wlmsim", "GOWORK=."},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, fstest.MapFS{
				"go.work":          {Data: []byte("go 1.27\n" + row.use)},
				"go.mod":           {Data: []byte("module example.com/root\ngo 1.27")},
				"service/go.mod":   {Data: []byte("module example.com/service\ngo 1.27")},
				".wlmsim/go.mod":   {Data: []byte("module example.com/wlmsim\ngo 1.27")},
				".wlmsim/doc.go":   {Data: []byte("package wlmsim")},
				".wlmsim/Makefile": {Data: makefile},

				".wlmsim/sim/internal/tools/exactgo/main.go": {Data: []byte(tool)},
			}))
			require.NoError(t, os.CopyFS(filepath.Join(dir, ".wlmsim", "mk"), os.DirFS("../../../mk")))
			build := exec.Command("make", "-C", filepath.Join(dir, ".wlmsim"), "build")
			build.Env = append(os.Environ(), "GOWORK=", "MAKEFLAGS=", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=readonly")
			out, err := build.CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.Contains(t, string(out), row.want)
		})
	}
}

func TestMakeChoosesItsJobsWithAndWithoutGetconf(t *testing.T) {
	testenv.Slow(t)
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	for _, row := range []struct{ getconf, want string }{
		{"exit 127", " -p 4 "},
		{"echo 1", " -p 2 "},
		{"echo 64", " -p 8 "},
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "getconf"), []byte("#!/bin/sh\n"+row.getconf+"\n"), 0o777))
		dryRun := exec.Command("make", "-n", "-C", "../../..", "test")
		dryRun.Env = append(os.Environ(), "MAKEFLAGS=", "PATH="+dir+":"+os.Getenv("PATH"))
		out, err := dryRun.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Contains(t, string(out), row.want, row.getconf)
	}
}

func TestWorkflowNeedsNothingThatAForkLacks(t *testing.T) {
	workflow, err := os.ReadFile("../../../deploy/github-workflow.yml")
	require.NoError(t, err)
	require.NotRegexp(t, `\b(vars|secrets)\.`, string(workflow))
}

// Podman has no default registry.
func TestBaseImagesNameTheirRegistry(t *testing.T) {
	file, err := os.ReadFile("../../../deploy/Containerfile")
	require.NoError(t, err)
	bases := regexp.MustCompile(`(?m)^FROM .*`).FindAllString(string(file), -1)
	require.NotEmpty(t, bases)
	for _, base := range bases {
		require.Regexp(t, `^FROM \w+\.[\w.]+/`, base)
	}
}
