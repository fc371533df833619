- name: burst-nginx
  about: "nginx: A burst of nine."
  sent: [180, 180]
  throttled: [0, 0]
  coordinators: 3
  groups: {shop: {node_limit: 3}}
  load:
    web: {group: shop, every: 2s, burst: 9, takes: 700ms, for: 40s}
- name: burst-threads
  about: "python-threads: A burst of nine is sent by nine threads."
  sent: [180, 180]
  throttled: [39, 25]
  coordinators: 3
  groups: {shop: {node_limit: 3}}
  load:
    web: {group: shop, every: 2s, burst: 9, takes: 700ms, for: 40s, via: coordinators}
- name: even-nginx
  about: "nginx: Evenly spaced searches are the only traffic."
  sent: [320, 320]
  throttled: [0, 3]
  coordinators: 3
  groups: {shop: {node_limit: 3}}
  load:
    web: {group: shop, every: 125ms, takes: 950ms, for: 40s}
- name: even-shared-nginx
  about: "nginx: Evenly spaced searches share a balancer with another group."
  sent: [320, 320]
  throttled: [78, 78]
  coordinators: 3
  groups: {shop: {node_limit: 3}, other: {}}
  load:
    web: {group: shop, every: 125ms, takes: 950ms, for: 40s, via: balancer}
    other: {group: other, rate: 16/s, takes: 200ms, for: 40s, via: balancer}
- name: fixed-workers-javascript
  about: "javascript: Twelve workers, with fixed times."
  sent: [456, 456]
  throttled: [0, 0]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: 300ms, takes: 700ms, for: 40s}
- name: fixed-workers-processes
  about: "python-processes: Twelve workers, with fixed times."
  sent: [550, 529]
  throttled: [112, 91]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: 300ms, takes: 700ms, for: 40s, via: coordinators}
- name: fixed-workers-threads
  about: "python-threads: Twelve workers, with fixed times."
  sent: [585, 668]
  throttled: [163, 293]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: 300ms, takes: 700ms, for: 40s, via: coordinators}
- name: killed-nginx
  about: "nginx: One of four coordinators is dead."
  sent: [478, 489]
  throttled: [42, 48]
  coordinators: 4
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, retry: {attempts: 4, statuses: [0], avoid: 10s}, from: 3s, for: 40s}
  steps: [{at: 1s, crash: c2}]
- name: killed-threads
  about: "python-threads: One of four coordinators is dead."
  sent: [465, 444]
  throttled: [98, 97]
  coordinators: 4
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, retry: {attempts: 4, statuses: [0], avoid: 1m}, from: 3s, for: 40s, via: coordinators}
  steps: [{at: 1s, crash: c2}]
- name: open-haproxy
  about: "haproxy: Random arrivals are the only traffic of one balancer."
  sent: [483, 465]
  throttled: [83, 62]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: {mean: 750ms}, for: 40s}
- name: open-leastconn
  about: "haproxy-leastconn: Random arrivals are the only traffic of one balancer."
  sent: [491, 470, 471]
  throttled: [44, 21, 54]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: {mean: 750ms}, for: 40s}
- name: open-nginx-4-workers
  about: "nginx-4-workers: Random arrivals pass four worker processes."
  sent: [463, 477, 513]
  throttled: [54, 60, 93]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, for: 40s}
- name: open-nginx
  about: "nginx: Random arrivals are the only traffic of one balancer."
  sent: [428, 477, 470]
  throttled: [43, 50, 48]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, for: 40s}
- name: open-threads
  about: "python-threads: Random arrivals are sent by a pool of 32 threads."
  sent: [486, 514, 531]
  throttled: [117, 140, 133]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, for: 40s, via: coordinators}
- name: paused-nginx
  about: "nginx: One of three coordinators is paused, and an attempt may take 1 s."
  sent: [478, 500]
  throttled: [54, 69]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 500ms, retry: {attempts: 3, statuses: [0], timeout: 1s, avoid: 10s}, for: 40s}
  steps: [{at: 5s, pause: c2, for: 25s}]
- name: paused-threads
  about: "python-threads: One of three coordinators is paused, and an attempt may take 1 s."
  sent: [488, 497]
  throttled: [108, 112]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 12/s, takes: 500ms, retry: {attempts: 3, statuses: [0], timeout: 1s, avoid: 1m}, for: 40s, via: coordinators}
  steps: [{at: 5s, pause: c2, for: 25s}]
- name: restarts-nginx
  about: "nginx: Three of four coordinators restart, one at a time."
  sent: [507, 451]
  throttled: [39, 34]
  coordinators: 4
  groups: {shop: {node_limit: 5}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, retry: {attempts: 4, statuses: [0], avoid: 10s}, for: 40s}
  steps: [{at: 3s, crash: c1, for: 2s}, {at: 11s, crash: c2, for: 2s}, {at: 19s, crash: c3, for: 2s}]
- name: restarts-threads
  about: "python-threads: Three of four coordinators restart, one at a time."
  sent: [452, 461]
  throttled: [185, 180]
  coordinators: 4
  groups: {shop: {node_limit: 5}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, retry: {attempts: 4, statuses: [0], avoid: 1m}, for: 40s, via: coordinators}
  steps: [{at: 3s, crash: c1, for: 2s}, {at: 11s, crash: c2, for: 2s}, {at: 19s, crash: c3, for: 2s}]
- name: retry-nginx
  about: "nginx: The application retries a 429 with backoff."
  sent: [443, 451]
  throttled: [62, 59]
  coordinators: 3
  groups: {shop: {node_limit: 3}}
  load:
    web: {group: shop, rate: 11/s, takes: 750ms, retry: {attempts: 3, wait: 200ms, factor: 2, jitter: full}, for: 40s}
- name: retry-threads
  about: "python-threads: The application retries a 429 with backoff."
  sent: [455, 450]
  throttled: [92, 91]
  coordinators: 3
  groups: {shop: {node_limit: 3}}
  load:
    web: {group: shop, rate: 11/s, takes: 750ms, retry: {attempts: 3, wait: 200ms, factor: 2, jitter: full}, for: 40s, via: coordinators}
- name: shared-leastconn
  about: "haproxy-leastconn: Random arrivals share a balancer with another group."
  sent: [495, 472, 510]
  throttled: [92, 80, 98]
  coordinators: 3
  groups: {shop: {node_limit: 4}, other: {}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, for: 40s, via: balancer}
    other: {group: other, rate: 16/s, takes: 750ms, for: 40s, via: balancer}
- name: shared-nginx
  about: "nginx: Random arrivals share a balancer with another group."
  sent: [448, 476, 492]
  throttled: [66, 68, 96]
  coordinators: 3
  groups: {shop: {node_limit: 4}, other: {}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, for: 40s, via: balancer}
    other: {group: other, rate: 16/s, takes: 200ms, for: 40s, via: balancer}
- name: slow-tail-nginx
  about: "nginx: One search in a hundred exceeds the timeout."
  sent: [397, 412]
  throttled: [38, 81]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 10/s, takes: {p50: 500ms, p99: 1500ms}, retry: {attempts: 2, statuses: [0], timeout: 1500ms, avoid: 10s}, for: 40s}
- name: slow-tail-threads
  about: "python-threads: One search in a hundred exceeds the timeout."
  sent: [396, 413]
  throttled: [145, 171]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, rate: 10/s, takes: {p50: 500ms, p99: 1500ms}, retry: {attempts: 2, statuses: [0], timeout: 1500ms, avoid: 1m}, for: 40s, via: coordinators}
- name: three-jobs-nginx
  about: "nginx: Three jobs of one group search at the same instant."
  sent: [120, 120]
  throttled: [0, 0]
  coordinators: 3
  groups: {shop: {node_limit: 1}}
  load:
    web: {group: shop, every: 1s, takes: 500ms, for: 40s, via: balancer}
    feed: {group: shop, every: 1s, takes: 500ms, for: 40s, via: balancer}
    mail: {group: shop, every: 1s, takes: 500ms, for: 40s, via: balancer}
- name: two-even-loads-nginx
  about: "nginx: Two evenly spaced loads alternate on four nodes."
  sent: [200, 200]
  throttled: [40, 40]
  coordinators: 4
  groups: {shop: {node_limit: 4}, other: {}}
  load:
    web: {group: shop, every: 200ms, takes: 1900ms, for: 40s, via: balancer}
    other: {group: other, every: 200ms, from: 100ms, takes: 200ms, for: 40s, via: balancer}
- name: users-burst-nginx
  about: "nginx: Three users send four searches each at one instant."
  sent: [240, 240]
  throttled: [17, 12]
  coordinators: 3
  groups: {shop: {node_limit: 2, by: username}}
  load:
    web: {group: shop, every: 2s, burst: 12, users: 3, takes: 1s, for: 40s}
- name: users-in-turn-nginx
  about: "nginx: Three users take strict turns."
  sent: [400, 400]
  throttled: [198, 200]
  coordinators: 3
  groups: {shop: {node_limit: 2, by: username}}
  load:
    web: {group: shop, every: 100ms, users: 3, takes: 1s, for: 40s}
- name: users-nginx
  about: "nginx: Four users with a limit each arrive at random."
  sent: [403, 446]
  throttled: [116, 136]
  coordinators: 3
  groups: {shop: {node_limit: 1, by: username}}
  load:
    web: {group: shop, rate: 10/s, users: 4, takes: 600ms, for: 40s}
- name: weights-nginx
  about: "nginx: The nodes have weights."
  sent: [479, 495]
  throttled: [55, 52]
  coordinators: 3
  groups: {shop: {node_limit: 5}}
  load:
    web: {group: shop, rate: 12/s, takes: 750ms, via: {c1: 2, c2: 1, c3: 1}, for: 40s}
- name: workers-javascript
  about: "javascript: Twelve workers, with exponential times."
  sent: [412, 396]
  throttled: [50, 52]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: {mean: 300ms}, takes: {mean: 1s}, for: 40s}
- name: workers-processes
  about: "python-processes: Twelve workers, with exponential times."
  sent: [466, 405]
  throttled: [122, 91]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: {mean: 300ms}, takes: {mean: 1s}, for: 40s, via: coordinators}
- name: workers-threads
  about: "python-threads: Twelve workers, with exponential times."
  sent: [441, 461]
  throttled: [108, 122]
  coordinators: 3
  groups: {shop: {node_limit: 4}}
  load:
    web: {group: shop, clients: 12, think: {mean: 300ms}, takes: {mean: 1s}, for: 40s, via: coordinators}
