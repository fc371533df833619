// Package warningtest tests the warning about function-style atomics. It is a package of its own
// because every exploration in its test binary gets that warning.
package warningtest
