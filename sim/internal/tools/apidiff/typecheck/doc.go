// Typecheck fails if a module or its tests have a type error on another operating system. Unlike go vet,
// it compiles nothing, and so takes seconds instead of minutes.
//
//	typecheck MODULE_DIR GOOS...
//
// It shares the module of apidiff, which has the same dependency.
package main
