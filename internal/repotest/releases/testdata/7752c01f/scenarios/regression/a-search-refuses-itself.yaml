about: With nested=charged, a search with a terms lookup throttles itself on an idle cluster.
switches: {nested: charged}   # the lookup needs the permit that the outer search holds
groups:
  g: {node_limit: 1}
steps:
  - {at: 1s, search: alone, group: g, lookups: [logs], expect: 429}
