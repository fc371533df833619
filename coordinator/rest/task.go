package rest

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator"
)

// cancelReason is the cancellation message that OpenSearch gives a task that a client has cancelled.
const cancelReason = "by user request"

// taskQuery parses the query parameters that select tasks. found is false if the parameter nodes is
// given but matches no node.
func (c *call) taskQuery() (q TaskQuery, nodes []string, found bool, err error) {
	q.Actions = list(c.query.Get("actions"))
	if err := q.Check(); err != nil {
		return q, nil, false, cluster.Errorf(cluster.IllegalArgument, "%v", err)
	}
	if c.query.Has("parent_task_id") {
		if q.Parent, err = task.ParseID(c.query.Get("parent_task_id")); err != nil {
			return q, nil, false, err
		}
	}
	nodes, named := c.pickNodes(list(c.query.Get("nodes")))
	return q, nodes, !named || len(nodes) > 0, nil
}

// These timeouts apply to requests to other nodes if the client sends no timeout parameter.
const (
	nodeTimeout = 10 * time.Second
	// completionTimeout applies when waiting for tasks to end (wait_for_completion), as in OpenSearch.
	completionTimeout = 30 * time.Second
)

// withTimeout returns a context for requests to other nodes, which ends after the client's timeout
// parameter; -1 means no timeout. Callers set wait if the request waits for tasks to end, which selects
// a longer default.
func (c *call) withTimeout(wait bool) (context.Context, context.CancelFunc) {
	limit := nodeTimeout
	if wait {
		limit = completionTimeout
	}
	if limit = c.duration("timeout", limit); limit < 0 {
		return c.r.Context(), func() {}
	}
	return context.WithTimeout(c.r.Context(), limit)
}

// askTasks lists or cancels tasks on nodes, within the request's timeout.
func (c *call) askTasks(nodes []string, q TaskQuery) ([]NodeTasks, []NodeFailure) {
	ctx, stop := c.withTimeout(q.Wait)
	defer stop()
	return c.visibleTasks(ctx, nodes, q)
}

// visibleTasks lists or cancels tasks, and hides the scroll IDs in their descriptions from users who are
// not admins. Anyone who knows a scroll's ID could read or close that scroll.
func (c *call) visibleTasks(ctx context.Context, nodes []string, q TaskQuery) ([]NodeTasks, []NodeFailure) {
	responses, failures := c.config.Cluster.Tasks(ctx, nodes, q)
	if c.guard.requireAdmin(c.r, "read scroll IDs") == nil {
		return responses, failures
	}
	for _, node := range responses {
		for i := range node.Tasks {
			if node.Tasks[i].Action == coordinator.ActionScroll {
				node.Tasks[i].Description = "scrollId[hidden]"
			}
		}
	}
	return responses, failures
}

// listTasks handles _tasks.
func (c *call) listTasks() error {
	q, nodes, found, err := c.taskQuery()
	if err != nil {
		return err
	}
	if err := c.skipParams("wait_for_completion"); err != nil {
		return err
	}
	return c.answerTasks(q, nodes, found, c.flag("detailed", false))
}

// cancelTasks cancels the tasks that match the parameters.
func (c *call) cancelTasks() error {
	q, nodes, found, err := c.taskQuery()
	if err != nil {
		return err
	}
	if len(q.Actions) == 0 && len(nodes) == 0 && q.Parent.IsZero() {
		return invalid("task(s) to cancel are not specified: use actions, nodes or parent_task_id")
	}
	q.Cancel, q.Reason = true, cancelReason
	q.Wait = c.flag("wait_for_completion", false)
	return c.answerTasks(q, nodes, found, true)
}

// cancelTask handles _tasks/{task}/_cancel. It cancels the task on whichever node runs it.
func (c *call) cancelTask() error {
	if err := c.skipParams("actions", "nodes", "parent_task_id", "group_by"); err != nil {
		return err
	}
	id, node, err := c.taskNode()
	if id.Node != "" && err != nil {
		unknown := NodeFailure{ID: id.Node, Err: cluster.Errorf(noSuchNode, "No such node [%s]", shorten(id.Node))}
		return c.replyTasks(nil, []NodeFailure{unknown}, "nodes", true)
	}
	if err != nil {
		return err
	}
	answers, failures := c.askTasks([]string{node}, TaskQuery{
		Number: id.Number,
		Cancel: true,
		Reason: cancelReason,
		Wait:   c.flag("wait_for_completion", false),
	})
	if len(failures) == 0 && countTasks(answers) == 0 {
		notFound := cluster.Errorf(cluster.ResourceNotFound, "task [%s] is not found", id)
		failures = []NodeFailure{{Node: node, ID: id.Node, Err: notFound}}
		answers = nil
	}
	return c.replyTasks(answers, failures, "nodes", true)
}

func countTasks(answers []NodeTasks) (n int) {
	for _, a := range answers {
		n += len(a.Tasks)
	}
	return n
}

// taskNode returns the task ID in the URL path, and the name of the node that runs the task.
func (c *call) taskNode() (id task.ID, node string, err error) {
	if id, err = task.ParseID(c.vars.get("task")); err != nil {
		return id, "", err
	}
	for _, m := range c.config.Cluster.Status().Members {
		if m.ID == id.Node {
			return id, m.Name, nil
		}
	}
	return id, "", cluster.Errorf(cluster.ResourceNotFound,
		"task [%s] belongs to the node [%s] which isn't part of the cluster and there is no record of the task",
		id, shorten(id.Node))
}

// getTask handles _tasks/{task}. With wait_for_completion, it polls until the task has ended and then
// responds with a 404, because wlmsim does not store task results.
func (c *call) getTask() error {
	wait := c.flag("wait_for_completion", false)
	ctx, stop := c.withTimeout(wait)
	defer stop()
	id, node, err := c.taskNode()
	if err != nil {
		return err
	}
	q := TaskQuery{Number: id.Number}
	var found *task.Info
	for found == nil || wait && pause(ctx, healthPoll) {
		answers, failures := c.visibleTasks(ctx, []string{node}, q)
		switch {
		case len(failures) > 0 && found != nil && ctx.Err() != nil:
			// The wait has timed out. Respond with the task as the previous poll found it.
		case len(failures) > 0:
			return failures[0].Err
		case countTasks(answers) == 0:
			return cluster.Errorf(cluster.ResourceNotFound, "task [%s] isn't running and hasn't stored its results", id)
		default:
			found = &answers[0].Tasks[0]
		}
	}
	return c.reply(runningTask{Task: newTaskAnswer(found, true)})
}

type runningTask struct {
	Completed bool       `json:"completed"`
	Task      taskAnswer `json:"task"`
}

// pause waits for d. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *call) answerTasks(q TaskQuery, nodes []string, found, detailed bool) error {
	by := c.query.Get("group_by")
	switch by {
	case "":
		by = "nodes"
	case "nodes", "parents", "none":
	default:
		return cluster.Errorf(cluster.IllegalArgument,
			"[group_by] must be one of [nodes], [parents] or [none] but was [%s]", shorten(by))
	}
	var answers []NodeTasks
	var failures []NodeFailure
	if found {
		answers, failures = c.askTasks(nodes, q)
	}
	return c.replyTasks(answers, failures, by, detailed)
}

type tasksAnswer struct {
	Failures []failedNode           `json:"node_failures,omitempty"`
	Nodes    map[string]*nodeAnswer `json:"nodes,omitzero"`
	// Tasks is a list for group_by=none, and a map from root task IDs to trees for group_by=parents.
	Tasks any `json:"tasks,omitzero"`
}

type taskAnswer struct {
	Node        string            `json:"node"`
	Number      uint64            `json:"id"`
	Type        string            `json:"type"`
	Action      string            `json:"action"`
	Description *string           `json:"description,omitzero"`
	Started     int64             `json:"start_time_in_millis"`
	Running     int64             `json:"running_time_in_nanos"`
	Cancellable bool              `json:"cancellable"`
	Cancelled   bool              `json:"cancelled"`
	Parent      string            `json:"parent_task_id,omitzero"`
	Headers     map[string]string `json:"headers"`
	Children    []taskAnswer      `json:"children,omitempty"`
}

func (a *taskAnswer) id() string { return task.ID{Node: a.Node, Number: a.Number}.String() }

func newTaskAnswer(t *task.Info, detailed bool) taskAnswer {
	a := taskAnswer{
		Node:        t.ID.Node,
		Number:      t.ID.Number,
		Type:        "transport",
		Action:      t.Action,
		Started:     t.Started,
		Running:     t.Running.Nanoseconds(),
		Cancellable: true,
		Cancelled:   t.Cancelled,
	}
	if detailed {
		a.Description = &t.Description
	}
	if !t.Parent.IsZero() {
		a.Parent = t.Parent.String()
	}
	if t.OpaqueID != "" {
		a.Headers = map[string]string{"X-Opaque-Id": t.OpaqueID}
	}
	return a
}

// replyTasks responds with tasks in the layout that by, the group_by parameter, selects: grouped by node
// ("nodes"), as parent-child trees ("parents"), or as a flat list.
func (c *call) replyTasks(answers []NodeTasks, failures []NodeFailure, by string, detailed bool) error {
	answer := tasksAnswer{Failures: failedNodes(failures)}
	switch by {
	case "nodes":
		answer.Nodes = c.tasksByNode(answers, detailed)
	case "parents":
		answer.Tasks = tasksByParent(answers, detailed)
	default:
		list := []taskAnswer{}
		for _, a := range answers {
			for i := range a.Tasks {
				list = append(list, newTaskAnswer(&a.Tasks[i], detailed))
			}
		}
		answer.Tasks = list
	}
	return c.reply(answer)
}

func (c *call) tasksByNode(answers []NodeTasks, detailed bool) map[string]*nodeAnswer {
	v := c.clusterView()
	nodes := map[string]*nodeAnswer{}
	for _, a := range answers {
		if len(a.Tasks) == 0 {
			continue
		}
		n := &nodeAnswer{Name: a.Node, Tasks: map[string]taskAnswer{}}
		if m := v.member(a.Node); m != nil {
			n.TransportAddress = m.Address
			n.Host, n.IP = host(m.Address), m.Address
			n.Roles = m.Roles
		}
		for i := range a.Tasks {
			n.Tasks[a.Tasks[i].ID.String()] = newTaskAnswer(&a.Tasks[i], detailed)
		}
		nodes[a.ID] = n
	}
	return nodes
}

// tasksByParent returns trees of tasks. A task whose parent is missing is a root.
func tasksByParent(answers []NodeTasks, detailed bool) map[string]taskAnswer {
	known, children := map[task.ID]bool{}, map[task.ID][]*task.Info{}
	for _, a := range answers {
		for i := range a.Tasks {
			t := &a.Tasks[i]
			known[t.ID] = true
			children[t.Parent] = append(children[t.Parent], t)
		}
	}
	var tree func(t *task.Info) taskAnswer
	tree = func(t *task.Info) taskAnswer {
		a := newTaskAnswer(t, detailed)
		for _, child := range children[t.ID] {
			a.Children = append(a.Children, tree(child))
		}
		return a
	}
	roots := map[string]taskAnswer{}
	for parent, tasks := range children {
		for _, t := range tasks {
			if !known[parent] {
				roots[t.ID.String()] = tree(t)
			}
		}
	}
	return roots
}
