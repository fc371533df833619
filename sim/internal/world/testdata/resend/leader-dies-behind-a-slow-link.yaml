about: An update goes to the next leader if its leader crashes behind a link of 300ms.
cluster: {failure_detection: opensearch, data: 2}
groups: {g: {node_limit: 9}}
steps:
  - {at: 1s, lead: m1, allow_no_effect: true}
  - {at: 4s, link: [d1, m1], latency: 300ms, for: 10s}
  - {at: 5s, delay: applier.received, node: d2, for: 4s}
  - {at: 5s, put_group: g, node_limit: 1, via: d1, expect: 200}
  - {at: 7s, crash: m1}
