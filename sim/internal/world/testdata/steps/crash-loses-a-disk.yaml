about: a manager loses its disk
steps:
  - {at: 1s, put_group: a}
  - {at: 2s, crash: m2, for: 5s, disk: lost}
  - {at: 30s, get_groups: read, local: true, via: m2, expect: "groups == [a]"}
