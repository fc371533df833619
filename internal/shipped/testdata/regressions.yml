# The source of the regression tables in scenarios/README.md. After a change:
#   go test ./internal/shipped -run Readme -update

# One entry per file in scenarios/regression. A bug of the simulator itself has no fix switch.
regressions:
  - file: a-swallowed-rejection-runs-without-a-permit
    cause: a plain map cannot be read during a write, and that failure replaces the rejection
    fix: counters=safe
  - file: a-failing-count-admits-a-search
    cause: any failure to count replaces the rejection
    fix: count_failure=keeps_rejection
  - file: a-count-that-meets-a-change-of-a-plain-map-is-lost
    cause: a plain map cannot be read during a write
    fix: counters=safe
  - file: stats-fail-while-a-plain-map-changes
    cause: a plain map cannot be read during a write
    fix: counters=safe
  - file: a-rejection-on-the-default-group
    cause: a group without counters uses those of the default group
    fix: missing_counters=skip
  - file: a-header-takes-the-principal-along
    cause: the user is in a header that is sent with every request
    fix: principal_carrier=context
  - file: a-comma-makes-two-users-one
    cause: names are joined with a comma
    fix: principal_join=escaped
  - file: a-comma-lends-a-role
    cause: names are joined with a comma
    fix: principal_join=escaped
  - file: a-trailing-blank-makes-two-users-one
    cause: names are trimmed when they are split
    fix: principal_join=escaped
  - file: a-rollback-refuses-one-too-many
    cause: an increment counts until it is rolled back
    fix: acquire=exact
  - file: a-monitor-group-rejects
    cause: no special case for monitor
    fix: monitor=observes
  - file: a-role-depends-on-the-order-of-roles
    cause: the first role in the list is charged
    fix: role_choice=smallest
  - file: a-page-of-a-scroll-passes-a-full-bucket
    cause: only new searches are checked
    fix: scroll=charged
  - file: a-search-refuses-itself
    cause: nested searches are charged like others
    fix: nested=exempt
  - file: a-rule-on-top-of-a-header-fails-a-search
    cause: the header of the group can be set only once
    fix: group_header=keeps_outer
  - file: a-manager-keeps-the-old-limit
    cause: the manager applies a change last
    fix: publication=leader_first
  - file: a-refusal-does-not-say-whose-it-is
    cause: the message has only the limit
    fix: rejection_text=names_group
  - file: a-refused-search-is-counted-twice
    cause: the coordinator counts it and lets it go on to the data node, which refuses it
    fix: resource_check=rejects
  - file: an-answer-behind-a-one-way-cut-is-dropped
    cause: an answer was dropped after four attempts
  - file: a-request-is-lost-with-its-stream
    cause: a request was not sent again after its stream had ended
  - file: the-first-refresh-of-the-rules-comes-late
    cause: the first refresh was scheduled before the settings were known

# Switch values that differ from profile reviewed and are not bugs.
variants:
  dimension_key=attribute: "only the name of a key in the body of a group; the default accepts `by` too"
  dimension_key=by_or_attribute: "the same for the key of OpenSearch 3.10, which also takes the older one here"
  gate=listener: "the release's own gate, whose window [the-first-limit-is-late](3.10/the-first-limit-is-late.yaml) shows"
  index_match=wildcard: "the rule syntax of 3.10, in which only a trailing `*` makes a prefix"
  principal_match=wildcard: "3.10 allows prefixes for users and roles"
  monitor_resources=exempt: "a fix in 3.10, which [a-monitor-group-is-never-rejected](resources/a-monitor-group-is-never-rejected.yaml) compares with `reviewed`"
