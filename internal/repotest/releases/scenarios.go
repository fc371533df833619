package releases

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
)

// unchangedList names the file that lists the scenarios which a release has in common with earlier
// ones. Each line is the path of the stored copy, such as 8e3dde3/scenarios/lag/NAME.yaml.
const unchangedList = "unchanged.txt"

// recordScenarios stores the scenario files of a checkout, and only lists those that a release in
// testdata has stored with the same name and content.
func recordScenarios(checkout, testdata fs.FS, to string) error {
	var unchanged []string
	err := fs.WalkDir(checkout, "scenarios", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isDocOrCode := slices.Contains([]string{".md", ".go"}, path.Ext(name))
		if entry.IsDir() || isDocOrCode || entry.Name() == "schema.json" {
			return nil
		}
		text, err := fs.ReadFile(checkout, name)
		if err != nil {
			return err
		}
		stored, err := findCopy(testdata, name, text)
		if errors.Is(err, fs.ErrNotExist) {
			return writeFile(filepath.Join(to, name), text)
		}
		unchanged = append(unchanged, stored)
		return err
	})
	if err != nil || len(unchanged) == 0 {
		return err
	}
	return writeLines(filepath.Join(to, unchangedList), unchanged)
}

// findCopy returns the path in testdata of a release's file with this name and text. The error is
// [fs.ErrNotExist] if there is none.
func findCopy(testdata fs.FS, name string, text []byte) (string, error) {
	releases, err := fs.ReadDir(testdata, ".")
	if err != nil {
		return "", err
	}
	for _, release := range releases {
		if !release.IsDir() { // such as .DS_Store
			continue
		}
		stored := path.Join(release.Name(), name)
		storedText, err := fs.ReadFile(testdata, stored)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		if err == nil && bytes.Equal(storedText, text) {
			return stored, nil
		}
	}
	return "", fs.ErrNotExist
}
