// Package safetext keeps users' text from acting on a terminal or on the log of GitHub Actions.
// A name goes through [Line], and a whole error through [Message].
package safetext
