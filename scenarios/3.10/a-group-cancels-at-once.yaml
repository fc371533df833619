about: A group's cancel_after_time_interval of 0 cancels its searches at once, and only -1 means never.
cluster: {managers: 1, data: 1}
groups:
  zero: {settings: {search.cancel_after_time_interval: 0s}}
  never: {settings: {search.cancel_after_time_interval: "-1"}}
steps:
  - {at: 1s, search: cancelled, group: zero, takes: 5s, expect: [500, took < 1s]}
  - {at: 1s, search: served, group: never, takes: 5s, expect: 200}
