// Command realscenarios plays each example that real OpenSearch nodes can play, and fails if one disagrees with its
// simulation in a way that known.yaml does not list. make real-scenarios runs it:
//
//	realscenarios [-jobs N] [-report FILE] WLMSIM JARS DIRECTORY
//
// An example agrees if it passes both in the simulator and on real nodes. The report has both results of each
// try, side by side.
//
// The examples take an hour of real time in all, but mostly wait. So several "wlmsim run --opensearch" commands run at
// once. They can stall each other, which makes a run inconclusive. Such an example is played again with fewer
// commands, and finally up to twice alone. The command names it each time. Any other result is final. Examples with
// heavy loads play alone from the start.
package main
