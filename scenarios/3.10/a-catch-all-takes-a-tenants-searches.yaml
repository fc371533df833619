about: In OpenSearch 3.10, the groups' random IDs can let a rule for every index beat a tenant's own rule.
# A real node drew these IDs, and put the searches of acme into the group rest. About one tenant in five
# is unlucky like that. To draw other IDs, add --set 'group_ids={}' --seeds 1..100.
cluster: {managers: 1, data: 1, indices: {acme-1: {}, zenith-1: {}, other: {}}}
groups: {acme: {node_limit: 1}, zenith: {node_limit: 1}, rest: {}}
group_ids: {acme: rtg79ufzQNOWN8vb3P3AjA, zenith: SyWZMcq8Rg6Q5MNM-BB1MA, rest: E3fdZ4PETUilJnuCFcUkzA}
rules:
  acme: {group: acme, indices: ["acme-*"]}
  zenith: {group: zenith, indices: ["zenith-*"]}
  rest: {group: rest, indices: ["*"]}
steps:
  - {at: 1s, search: acme_first, user: ann, index: acme-1, takes: 5s, expect: 200}
  - {at: 1s, search: zenith_first, user: zoe, index: zenith-1, takes: 5s, expect: 200}
  - {at: 2s, search: acme_second, user: ann, index: acme-1}
  - {at: 2s, search: zenith_second, user: zoe, index: zenith-1, expect: 429}
expect:
  - fails: acme_second.status == 429
under:
  3.11: [acme_second.status == 429]
  reviewed: [acme_second.status == 429]
  submitted: [acme_second.status == 429]
