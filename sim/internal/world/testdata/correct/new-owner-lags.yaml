about: A joining owner replays its versions for longer than a join usually takes.
cluster: {delays: {applier.published: 3s}}
groups: {g: {shared_limit: 5, by: username}}
load: {w: {group: g, users: 20, rate: 10/s, for: 22s}}
steps: [{at: 2s, join: d4}]
