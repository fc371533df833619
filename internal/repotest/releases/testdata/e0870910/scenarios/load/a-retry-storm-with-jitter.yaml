about: Backoff with jitter gets nearly all of a burst through, while clients without jitter retry in lockstep and mostly run out of attempts.
groups: {g: {node_limit: 2, by: username}}
load:                                                  # 60 searches per user, up to 8 attempts each
  jitter: {user: ada, group: g, via: m1, burst: 60, retry: {attempts: 8, wait: 100ms, factor: 2, jitter: full}}
  equal: {user: bea, group: g, via: m1, burst: 60, retry: {attempts: 8, wait: 100ms, factor: 2}}
expect:
  - load.jitter.throttled <= 2
  - load.equal.throttled > 30                          # a wave admits 2 searches, or a few more as latency spreads it out
