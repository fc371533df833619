# The examples that disagree with real nodes, each with the checks that need not pass there. List a difference only if
# it comes from something that wlmsim does not model, from the harness, or from real timing. Otherwise change the
# model or the example.

scenarios/regression/a-far-node-never-returns.yaml:
  cause: >-
    Discovery is not modelled. It gives up on a peer after a handshake of 1 s, so real nodes do not rejoin over
    520 ms each way.
  checks: ["expect search late: 200", "expect state.m1.members == 2"]

scenarios/3.10/an-update-is-validated-where-it-arrives.yaml:
  cause: >-
    The harness has its own routes for groups. The validation on the receiving node is in the workload-management
    plugin, with which this example's 400 was recorded.
  checks: ["expect put_group g: 400"]

scenarios/partition/a-deposed-leader-serves-no-stale-read.yaml:
  cause: >-
    The harness needs about a second to move the leadership, and the example reads 200 ms after it has asked for that.
  checks:
    - harness
    - 'expect get_groups first: "g" in groups'
    - 'expect get_groups second: "g" in groups'
    - expect state.m2.leader == "m2"

scenarios/3.10/a-full-pool-rejects-a-granted-search.yaml:
  cause: >-
    OpenSearch's hash ring is not modelled, so its owner of a bucket differs by chance. That decides which of the
    searches "one" and "two" meets the full pool. The expectations allow either.
  checks: [causes]
