// Add records the test data of a release; see package releases. `make add-release` runs it:
//
//	add CHECKOUT TESTDATA DIR
//
// CHECKOUT has the release, with bin/wlmsim built. TESTDATA has the earlier releases, and the new
// one is written to DIR, except for its lines in TESTDATA/interface.txt. All paths are absolute.
package main
