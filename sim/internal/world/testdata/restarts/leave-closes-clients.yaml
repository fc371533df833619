about: A node that shuts down closes its clients' connections first, and answers none of them with an error.
cluster: {coordinators: 1, data: 1}
steps:
  - {at: 1s, search: running, takes: 3s, expect: [status == 0, took < 1100ms]}
  - {at: 2s, leave: c1}
  - {at: 2050ms, search: late, expect: status == 0}
