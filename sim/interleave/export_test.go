package interleave

// HasHooks reports whether the test was built with the overlay.
func HasHooks() bool { return hooks != nil }

// Explored reports whether the patterns of Options.Packages select a package.
var Explored = explored

// FunctionStyleAtomics lists the uses in a file.
var FunctionStyleAtomics = functionStyleAtomics
