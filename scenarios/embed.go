package scenarios

import (
	"embed"
	"io/fs"
)

//go:embed */*.yaml
var files embed.FS

// FS returns the examples, with paths such as "explore/the-registration-lag.yaml".
func FS() fs.FS { return files }
