// Command mutants finds out which of the project's checks notice a mistake in the
// node's code.
//
// Each *.patch in this folder is a mutant: one mistake that an engineer could make, with
// a sentence that says what it is, and the quickest check that notices it:
//
//	A search that failed keeps its permit.
//	noticed by: run scenarios/throttle/failure-returns-the-permit.yaml
//
//	diff --git a/coordinator/search.go b/coordinator/search.go
//
// The check is `run FILE`, `explore FILE` or `fuzz --seeds A..B` of wlmsim, or
// `test PACKAGE -run TEST` of go.
// Where no check notices the mistake, the line says "nothing yet, " and why. Such mutants
// stay: they show what the checks do not see.
//
//	go run ./internal/tools/mutants                    # all checks on all mutants: what notices each, by kind of check
//	go run ./internal/tools/mutants a-second-release   # only this one
//	go run ./internal/tools/mutants -quick             # fails if a check no longer notices its mutant
//	go run ./internal/tools/mutants -fuzz my.patch     # only wlmsim fuzz, here on a patch from elsewhere
//	go run ./internal/tools/mutants -mechanical        # wlmsim fuzz on mutants derived from the code
//
// Afterwards, MUTANT=NAME bin/mutants/wlmsim runs a mutant that changes only function bodies.
//
// Each writes the table of docs/mutants.md anew. The rest of the tree stays as it is:
// mutants are built with `go build -overlay`. To add one, edit the node's code, write the
// patch with `git diff -U1`, put the two lines above it, take the edit back, and run the
// command with the patch's name.
package main
