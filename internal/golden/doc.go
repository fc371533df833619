// Package golden compares a test's output with a file in the repository, and rewrites that file
// if the test runs with -update. Only tests import it.
//
//	func TestReport(t *testing.T) {
//		golden.Check(t, "testdata/report.golden", render())
//	}
//
// `make golden` rewrites all golden files. It runs the tests of every file that imports this
// package, so call it from the file of the test, not through a helper in another file.
package golden
