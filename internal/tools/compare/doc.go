// Compare starts a real OpenSearch node beside a simulated one, sends both the recorded
// requests and prints where their answers differ.
//
//	go run ./internal/tools/compare bin/opensearch
//
// It exits with 1 if there is a difference that testdata/known.txt does not list, or another
// error, and with 3 if there is no JDK.
package main
