package control

import (
	"maps"
	"slices"
	"sync"
)

// demoGroups remembers which groups the live page's demonstrations have created, so that no group of the user's is
// taken for one. A user can copy everything about a group but its ID. The ID is unknown until a node has created the
// group, so until then the name must do. It is safe for concurrent use.
type demoGroups struct {
	mu   sync.Mutex
	ids  map[string]string             // by name; "" while the group is being created
	save func(map[string]string) error // may be nil
}

// KeepDemoGroups gives the controller the demonstrations' groups of an earlier start, as IDs by name, and a function
// that stores them for the next start. It must be called before the controller is used.
func (c *Controller) KeepDemoGroups(stored map[string]string, save func(map[string]string) error) {
	c.demoGroups.ids, c.demoGroups.save = stored, save
}

// ClaimDemoGroup records that a demonstration is about to create a group.
func (c *Controller) ClaimDemoGroup(name string) error {
	return c.changeDemoGroups(func(ids map[string]string) { ids[name] = "" })
}

// IdentifyDemoGroup narrows the claim on a name, if there still is one, to the group with an ID.
func (c *Controller) IdentifyDemoGroup(name, id string) error {
	return c.changeDemoGroups(func(ids map[string]string) {
		if _, isClaimed := ids[name]; isClaimed {
			ids[name] = id
		}
	})
}

// DropDemoClaim must be called if a creation has failed, or its claim would cover a group that the user creates later.
// A group that has been identified stays the demonstration's, unless the cluster has refused the creation.
func (c *Controller) DropDemoClaim(name string, wasRefused bool) error {
	return c.changeDemoGroups(func(ids map[string]string) {
		if ids[name] == "" || wasRefused {
			delete(ids, name)
		}
	})
}

// SettleDemoGroups notes the IDs of the demonstrations' groups that exist in s, and forgets the other groups. No
// creation may be pending, and s must have a leader.
func (c *Controller) SettleDemoGroups(s *Status) error {
	return c.changeDemoGroups(func(ids map[string]string) {
		clear(ids)
		for _, g := range s.Newest().Groups {
			if g.Demo {
				ids[g.Name] = g.ID
			}
		}
	})
}

func (c *Controller) changeDemoGroups(change func(ids map[string]string)) error {
	// A creation fails when the cluster shuts down, although it may have been committed. The next start finds out.
	if err := c.ctx.Err(); err != nil {
		return err
	}
	return c.demoGroups.change(change)
}

// change keeps the lock while it saves, or an older version could be stored last.
func (d *demoGroups) change(change func(ids map[string]string)) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	ids := maps.Collect(maps.All(d.ids)) // a copy that is not nil
	change(ids)
	if d.save != nil && !maps.Equal(ids, d.ids) {
		if err := d.save(ids); err != nil {
			return err
		}
	}
	d.ids = ids
	return nil
}

// markedIn returns a report in which [Group.Demo] is set. It does not change r, which may be shared or nil.
func (d *demoGroups) markedIn(r *Report) *Report {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r == nil || len(d.ids) == 0 {
		return r
	}
	marked := *r
	marked.Groups = slices.Clone(r.Groups)
	for i, g := range marked.Groups {
		id, noted := d.ids[g.Name]
		marked.Groups[i].Demo = noted && (id == "" || id == g.ID)
	}
	return &marked
}

// DemoGroups returns the names of the groups that a demonstration has created, in the newest state that a node has
// published.
func (s *Status) DemoGroups() (names []string) {
	for _, g := range s.Newest().Groups {
		if g.Demo {
			names = append(names, g.Name)
		}
	}
	return names
}
