## Mostly for CI and releases

# compat, lint-scripts, soak and test-hosts need them.
packages: ## installs the Debian packages for tests; needs root
	.ci/packages

# The tests of these packages take over half of the time of make race, and make test-full runs them too. Without
# them, the race detector still sees the simulator and wlmsim run through RACE_SCENARIOS, and live nodes through the
# tests of sim/internal/live. It does not see the other commands.
RACE_SLOWEST = sim/(cli|internal/world|internal/sizing/size|simtest|explore/shrink|tests/[a-z]*)

race-sample: RACE_PACKAGES = ./sim/explore ./sim/node $$($(GO) list ./... | grep -vE '/$(RACE_SLOWEST)$$')
race-sample: race ## runs make race without its slowest packages

# A seeded bubble has one processor, so the first command also runs the node's tests on several.
test-plain: ## tests the node and simtest without exact seeds
	$(SEEDS) WLMSIM_STARTUP_SEED=random $(EXACT_GO) -fallback $(TEST) -count=1 -skip Interleaved \
		$(NODE) ./internal/faultgate ./internal/periodic
	$(SEEDS) $(GO) $(TEST) -skip '^TestManual' ./sim/simtest ./sim/internal/campaign
	$(SEEDS) $(GO) $(TEST) -count=1 -cpu 4 ./sim/simtest/internal/threads
	$(SEEDS) $(GO) $(TEST) -run '^TestScripts$$/^(run|guard)$$' ./sim/cli

check-patch-sample: ## runs each stage of check-patch on a few fixed inputs
	$(GO) run ./sim/internal/tools/checkpatch -go $(GO) -sample

mutants-quick: ## fails unless each mutant is caught as its patch says
	$(GO) run ./sim/internal/tools/mutants -quick

test-interleave-race: ## tests package interleave with -race and -cover
	$(SEEDS) $(EXACT_GO) $(TEST) -race -cover -short ./sim/interleave

# This installs from the clone, a release and a Git URL, and runs the commands in an empty directory.
test-install: ## installs in three ways, and follows the README
	.ci/install

test-second-environment: ## runs demo and test as another user; needs root
	.ci/second-environment

# This is for trying another release of Go. The skipped tests would compile its standard library again.
test-exact-sample: build ## tests exact seeds and interleave, without a C compiler
	$(SEEDS) $(EXACT_GO) $(TEST) -short ./internal/goruntime/exact ./sim/interleave
	$(SEEDS) $(EXACT_GO) $(TEST) -skip 'TestMain|TestEnable|Debugger|Benchmarks' ./sim/interleave
	$(EXACT_GO) $(TEST) -v -run 'OptionsDoNotChangeARun//garbage' ./sim/tests/combinations
	bin/wlmsim run scenarios/lag --twice

tree-is-clean: ## fails if the working tree has uncommitted changes
	test -z "$$(git status --porcelain)" || { git status --short; exit 1; }
