about: Of 100 simultaneous searches under a limit of 10, exactly 10 are admitted.
cluster: {latency: 2ms}                                # constant, so the whole burst arrives together
groups: {ten: {node_limit: 10}}
load:
  burst: {group: ten, via: m1, burst: 100, from: 1s, takes: 1s}
steps:                                                 # widen the race window of acquire: rollback
  - {at: 0s, delay: wlm.acquire_look, node: m1, by: 0s..1ms, allow_no_effect: true}
  - {at: 0s, delay: wlm.acquire_rollback, node: m1, by: 0s..1ms, allow_no_effect: true}
expect:
  - load.burst.served == 10
under:
  submitted:
    - fails: load.burst.served == 10
