about: Backoff with jitter gets nearly all of a burst through, while clients without jitter retry in lockstep, and more of them give up.
groups: {g: {node_limit: 2, by: username}}
load:                                                  # 60 searches per user, up to 8 attempts each
  jitter: {user: ada, group: g, via: m1, burst: 60, retry: {attempts: 8, wait: 100ms, factor: 2, jitter: full}}
  equal: {user: bea, group: g, via: m1, burst: 60, retry: {attempts: 8, wait: 100ms, factor: 2}}
expect:
  - load.jitter.throttled <= 2
  # A wave admits 2 searches, or more as timing spreads it out. About 43 clients give up in wlmsim, and 7 to 29 did on real nodes.
  - load.equal.throttled >= 5
