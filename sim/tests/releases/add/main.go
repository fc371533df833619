package main

import (
	"log"
	"os"
	"path/filepath"

	"github.com/wlmsim/wlmsim/sim/tests/releases"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: add CHECKOUT DIR")
	}
	build := releases.Build{Binary: filepath.Join(os.Args[1], "bin", "wlmsim"), Checkout: os.Args[1]}
	if err := releases.Record(build, os.Args[2]); err != nil {
		log.Fatal(err)
	}
}
