package main

import (
	"log"
	"os"
	"path/filepath"

	"github.com/wlmsim/wlmsim/internal/repotest/releases"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("usage: add CHECKOUT TESTDATA DIR")
	}
	build := releases.Build{Binary: filepath.Join(os.Args[1], "bin", "wlmsim"), Checkout: os.Args[1]}
	if err := releases.Record(build, os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}
