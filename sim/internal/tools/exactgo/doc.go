// Command exactgo runs the go command with the overlay of the deterministic build, for the
// Makefile:
//
//	exactgo [-go COMMAND] [-fallback] [-platform OS/ARCH] build|install|test ARG...
//
// All verbs compile with the same flags, so they share the build cache. The verbs build and
// install add the tag exact. Tests get it only from their arguments.
package main
