about: A join takes longer than a cluster without delays may take to settle.
cluster: {delays: {applier.published: 40s}}
steps: [{at: 2s, join: d4, expect: 200}]
