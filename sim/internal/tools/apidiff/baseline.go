package main

import (
	"archive/zip"
	"bytes"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/gcexportdata"
)

// A baseline is a zip archive with the export data of each package, under its path and this suffix.
const exportSuffix = ".x"

func writeBaseline(dir, baseline string) error {
	current, err := loadAPI(dir)
	if err != nil {
		return err
	}
	var content bytes.Buffer
	archive := zip.NewWriter(&content)
	for _, path := range slices.Sorted(maps.Keys(current)) {
		entry, err := archive.Create(path + exportSuffix)
		if err != nil {
			return err
		}
		// The empty file set leaves out positions, and with them the paths of this machine.
		if err := gcexportdata.Write(entry, token.NewFileSet(), current[path]); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(baseline, content.Bytes(), 0o666)
}

func readBaseline(baseline string) (api, error) {
	archive, err := zip.OpenReader(baseline)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	found := api{}
	for _, entry := range archive.File {
		data, err := fs.ReadFile(archive, entry.Name)
		if err != nil {
			return nil, err
		}
		path := strings.TrimSuffix(entry.Name, exportSuffix)
		imports := map[string]*types.Package{}
		found[path], err = gcexportdata.Read(bytes.NewReader(data), token.NewFileSet(), imports, path)
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}
