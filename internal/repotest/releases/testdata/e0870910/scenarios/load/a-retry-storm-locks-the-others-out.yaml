about: Clients that retry without backoff grab permits as soon as they are released, crowding out other users of the same bucket.
cluster: {managers: 1, data: 1, indices: {logs: {takes: 100ms}}}
groups: {portal: {node_limit: 4}}                      # by: username would protect alice
load:   # the same batch job, first without backoff and then with it
  storm: {user: batch, group: portal, via: d1, burst: 40, every: 4s, for: 8s, retry: {attempts: 10000}}
  beside-storm: {user: alice, group: portal, via: d1, every: 50ms, takes: 20ms, for: 8s, retry: {attempts: 2, wait: 100ms}}
  polite: {user: batch, group: portal, via: d1, burst: 40, every: 4s, from: 10s, for: 8s, retry: {attempts: 10, wait: 3s, jitter: full}}
  beside-polite: {user: alice, group: portal, via: d1, every: 50ms, takes: 20ms, from: 10s, for: 8s, retry: {attempts: 2, wait: 100ms}}
expect:
  - load.beside-storm.throttled_share > 5%
  - load.beside-polite.throttled_share <= 5%
  - load.storm.attempts > 10 * load.polite.attempts
  - load.storm.served == load.polite.served            # backoff loses no searches
