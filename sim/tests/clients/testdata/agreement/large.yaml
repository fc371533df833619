# Starting this cluster takes far longer than the timeout that its test sets.
cluster: {managers: 3, data: 40}
steps:
  - {at: 1s, search: one}
