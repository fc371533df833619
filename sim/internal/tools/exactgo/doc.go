// Command exactgo runs "go build" or "go install" with the overlay of the deterministic
// build, for the Makefile:
//
//	exactgo [-go COMMAND] [-fallback] [-platform OS/ARCH] build ARG...
//
// "exactgo test ARG..." is go test -overlay "$(wlmsim overlay)" ARG..., with the hooks of
// package interleave.
package main
