// This command's tests are run by those of package interleave. The test of a main package has other
// build information, and the linker escapes the dot in its path.
package main

func main() {}
