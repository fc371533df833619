about: A node that is still applying an update when the next leader is elected catches up.
cluster: {managers: 3, data: 1}
explore:
  actors:
    update:
      - {put_group: one, via: d1, expect: "status in [200, 503]"}
      - {put_group: two, via: d1, expect: "status in [200, 503]"}
    # The first read lets an update get under way, and the second one waits for the election.
    failover: [{get_groups: before, via: m3}, {crash: leader}, {get_groups: after, via: m3, expect: "status in [200, 503]"}]
  observe: {after: after.status}
