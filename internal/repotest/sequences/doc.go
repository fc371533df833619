// Package sequences tests that a scenario's writes do what its file says.
//
// generate_test.go draws steps on one group and one rule, and sends them beside lags, partitions, pauses and
// crashes. model_test.go knows only what a step means when it runs alone. The test requires that the steps,
// in the file's order, explain every version of the group and the rule and every 4xx, unless a note says that
// a step was overtaken. To see one sequence:
//
//	go test ./internal/repotest/sequences -v -run '/^17$'
package sequences
