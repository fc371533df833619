# Earlier releases document these targets, so they stay. make help omits them.

# This is the same as fuzz-parsers; for wlmsim fuzz, see fuzz-quick.
fuzz: fuzz-parsers

COUNT ?= 160

# This fuzzes COUNT generated clusters, starting at SEED (the even seeds of wlmsim fuzz).
faults: SEED ?= 1
faults: build
	bin/wlmsim fuzz --seeds $$((2 * $(SEED)))..$$((2 * ($(SEED) + $(COUNT) - 1))) --shard 0/2

# Release e61ace6 had a separate deterministic binary, which its replay commands name.
exact: build
	@bin/wlmsim version | grep -q 'deterministic build$$' || { echo "the deterministic build does not support this Go toolchain" >&2; exit 1; }
	cp bin/wlmsim bin/wlmsim-exact
	@echo "make build is deterministic now: bin/wlmsim-exact is a copy of bin/wlmsim" >&2
