# The crash outlasts a search for the leader, but keeps nobody from finding it. So it excuses no failed leave.
cluster: {managers: 3, data: 2}
steps:
  - {at: 1s, crash: m3, for: 40s}
  - {at: 3s, leave: d2}
