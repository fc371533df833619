# The source of the regression tables in scenarios/README.md. After a change, run make golden.

# One entry per file in scenarios/regression. A bug of the simulator itself has no fix switch.
regressions:
  - file: a-swallowed-rejection-runs-without-a-permit
    cause: a failed map read masks the 429
    fix: counters=safe
  - file: a-failing-count-admits-a-search
    cause: the stats error masks the 429
    fix: count_failure=keeps_rejection
  - file: a-count-that-meets-a-change-of-a-plain-map-is-lost
    cause: unsynchronized map
    fix: counters=safe
  - file: stats-fail-while-a-plain-map-changes
    cause: unsynchronized map
    fix: counters=safe
  - file: a-rejection-on-the-default-group
    cause: registration lag
    fix: missing_counters=skip
  - file: a-header-takes-the-principal-along
    cause: headers propagate to shard requests
    fix: principal_carrier=context
  - file: a-comma-makes-two-users-one
    cause: unescaped separator
    fix: principal_join=escaped
  - file: a-comma-lends-a-role
    cause: unescaped separator
    fix: principal_join=escaped
  - file: a-trailing-blank-makes-two-users-one
    cause: parsing trims names
    fix: principal_join=escaped
  - file: a-rollback-refuses-one-too-many
    cause: increment before check
    fix: acquire=exact
  - file: a-monitor-group-rejects
    cause: the resiliency mode is ignored
    fix: monitor=observes
  - file: a-role-depends-on-the-order-of-roles
    cause: roles are not sorted
    fix: role_choice=smallest
  - file: a-page-of-a-scroll-passes-a-full-bucket
    cause: only new searches are checked
    fix: scroll=charged
  - file: a-search-refuses-itself
    cause: the lookup needs a second permit
    fix: nested=exempt
  - file: a-rule-on-top-of-a-header-fails-a-search
    cause: the group header can be set only once
    fix: group_header=keeps_outer
  - file: a-manager-keeps-the-old-limit
    cause: it applies updates last
    fix: publication=leader_first
  - file: a-refusal-does-not-say-whose-it-is
    cause: the message gives only the limit
    fix: rejection_text=names_group
  - file: a-refused-search-is-counted-twice
    cause: the coordinator counts it but still forwards it
    fix: resource_check=rejects
  - file: an-answer-behind-a-one-way-cut-is-dropped
    cause: responses were dropped after four attempts
  - file: a-request-is-lost-with-its-stream
    cause: no resend after a stream closed
  - file: the-first-refresh-of-the-rules-comes-late
    cause: scheduled before the settings were applied
  - file: a-permit-outlives-the-last-shared-limit
    cause: restarts were tracked only while a shared limit existed
  - file: a-lagging-owner-keeps-a-leftover-permit
    cause: the owner heard of the restart before the update
  - file: a-restart-misses-a-shared-limit
    cause: the new leader saw the restarts before it had applied its log
  - file: uncommitted-writes-survive-a-snapshot
    cause: the log was kept when a snapshot was installed
  - file: a-returning-node-stalls-writes
    cause: Raft's backoff had grown to ten seconds
  - file: a-returning-node-accuses-healthy-ones
    cause: memberlist believed the node's old suspicions
  - file: a-dead-owner-keeps-its-buckets
    cause: the restarted leader had never heard of it
  - file: a-far-node-never-returns
    cause: it had one second to catch up
  - file: a-manager-that-left-gets-a-vote
    cause: the vote was decided before a wait
  - file: a-late-removal-keeps-a-node-out
    cause: only the proposer woke the leader, and it had given up
  - file: a-seed-misses-a-join
    cause: an unreached seed was skipped once others listed it as alive

# Switch values that differ from profile reviewed and are not bugs.
variants:
  dimension_key=attribute: "only changes which key names the API accepts"
  dimension_key=by_or_attribute: "only changes which key names the API accepts"
  gate=listener: "covered by [the-first-limit-is-late](3.10/the-first-limit-is-late.yaml)"
  index_match=wildcard: "in 3.10, a prefix needs a trailing `*`"
  principal_match=wildcard: "3.10 allows prefixes for users and roles"
  multi_search_tag=inherited: "covered by [a-later-item-of-a-multi-search-inherits-a-group](3.10/a-later-item-of-a-multi-search-inherits-a-group.yaml)"
  rule_match=pooled: "covered by [the-rules-of-a-group-combine](3.10/the-rules-of-a-group-combine.yaml)"
  rule_match=best_rule: "covered by [each-rule-is-scored-alone](3.11/each-rule-is-scored-alone.yaml)"
  queue=waits: "a feature of 3.11; its examples are in the directory `3.11`"
  rule_store=index: "covered by [a-restarted-node-has-no-rules](3.10/a-restarted-node-has-no-rules.yaml)"
  rule_deletion=after_refresh: "covered by [a-deleted-rule-blocks-its-group](3.10/a-deleted-rule-blocks-its-group.yaml)"
  manager_timeout=invalid: "only changes which parameters the API accepts"
  resource_cancellation=miscounted: "covered by [a-cpu-limit-cancels-one-task-a-second](resources/a-cpu-limit-cancels-one-task-a-second.yaml)"
  zero_cancel_interval=at_once: "covered by [a-group-cancels-at-once](3.10/a-group-cancels-at-once.yaml)"
  monitor_resources=exempt: "a fix in 3.10; see [a-monitor-group-is-never-rejected](resources/a-monitor-group-is-never-rejected.yaml)"
