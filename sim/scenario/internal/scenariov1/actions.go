package scenariov1

import (
	"strconv"

	"github.com/goccy/go-yaml/ast"
)

// These tables list the keys of a version 1 step, and how each key is translated.
var (
	stepKeys = actionKeys.with(keys{
		"at":     required,
		"repeat": {inline: true, keys: keys{"times": required, "every": required}},
	})

	actionKeys = keys{
		"put_group":    request(groupKeys.with(subject("name", "put_group")), nil),
		"delete_group": request(subject("name", "delete_group"), nil),
		"get_groups":   request(keys{"id": {as: "get_groups"}, "local": {}}, adding("get_groups", "")),
		"get_stats":    request(subject("group", "get_stats"), nil),
		"put_settings": request(keys{"persistent": anyMapping, "transient": anyMapping}, rewriteSettings),
		"put_rule":     request(ruleKeys.with(subject("name", "put_rule")), nil),
		"delete_rule":  request(subject("name", "delete_rule"), nil),
		"create_index": request(indexKeys.with(subject("name", "create_index")), nil),
		"delete_index": request(subject("name", "delete_index"), nil),
		"search":       request(searchKeys.with(singleSearchKeys), adding("search", "")),
		"msearch": request(searchKeys.with(keys{"searches": required, "max_concurrent": {}}),
			adding("search", "")),
		"open_pit":  request(subject("id", "open_pit", "index", "keep_alive"), nil),
		"close_pit": request(subject("pit", "end"), nil),
		"cancel":    action(subject("search", "end"), nil),

		"hold": action(nodeStepKeys.with(keys{
			"search":   {as: "only"},
			"group":    {},
			"listener": {},
			"count":    {},
		}), adding("id", "")),
		"release": action(subject("step", releaseKey).with(keys{"node": required}), nil),
		"delay":   action(nodeStepKeys.with(keys{"by": required, "listener": {}, "for": {}}), nil),

		"partition": action(subject("sides", "link", "one_way", "for"), adding("loss", "1")),
		"link":      action(subject("sides", "link", "one_way", "for").with(networkKeys), keepStreams),
		"heal":      action(keys{}, adding("end", "all links")),

		"crash":               action(subject("node", "crash", "disk", "new_address").with(keys{"restart_after": {as: "for"}}), nil),
		"restart":             action(keys{"node": required}, rewriteRestart),
		"leave":               action(subject("node", "leave", "new_address").with(keys{"return_after": {as: "for"}}), nil),
		"join":                action(subject("node", "join", "id"), nil),
		"transfer_leadership": action(keys{"to": {as: "lead"}}, adding("lead", "any")),
		"disk":                action(keys{"node": required, "fault": required, "by": {}, "for": {}}, rewriteDisk),
		"starve_gossip":       action(keys{"node": required, "for": required}, adding("delay", "gossip")),
		"clock":               action(subject("node", "clock").with(keys{"offset": {as: "by", required: true}}), nil),
		"fail_counts":         action(keys{"node": required, "group": {}, "for": {}}, adding("fail", "counts")),

		"expect": {action: true, items: expressions.items},
	}

	searchKeys       = same("user", "group", "index").with(keys{"id": {as: "search"}, "service_time": serviceTime})
	singleSearchKeys = same("timeout", "allow_partial", "size", "scroll", "page_of", "pit", "lookups", "unread", "hold")
	nodeStepKeys     = subject("step", "delay").with(keys{"node": required})
)

// action describes a version 1 action with the keys k. Version 1 nested these keys under the
// action's name; the translation moves them up into the step.
func action(k keys, rewrite func(*translator, *node)) form {
	return form{action: true, inline: true, keys: k, rewrite: rewrite}
}

func request(k keys, rewrite func(*translator, *node)) form {
	return action(same("id", "via").with(k), rewrite)
}

// subject describes the keys of an action whose main argument has become the action's value. For
// example, subject("node", "crash") turns "crash: {node: d1}" into "crash: d1". The keys listed in
// unchanged keep their names.
func subject(old, current string, unchanged ...string) keys {
	return same(unchanged...).with(keys{old: {as: current, required: true}})
}

// adding returns a rewrite that adds "key: text" to a mapping unless the key is set. An empty text
// is a placeholder for an id, which [translator.connect] generates later.
func adding(key, text string) func(*translator, *node) {
	return func(_ *translator, n *node) { n.setDefault(key, text) }
}

func rewriteSettings(t *translator, n *node) {
	transient, persistent := n.remove("transient"), n.get("persistent")
	switch {
	case len(transient.items()) > 0:
		transient.key = "put_settings"
		flag := n.derive(scalar, "transient")
		flag.value = ast.Bool(tokenAt(n.at, "true"))
		n.add(transient, flag)
	case persistent != nil:
		persistent.key = "put_settings"
	default:
		t.errorf(n.at, "no settings to update: set persistent or transient")
	}
}

// keepStreams replaces "loss: 1" with a value just below 1, to preserve its version 1 meaning:
// datagrams are dropped, but streams are only delayed. In the current format, a loss of exactly 1
// is a full partition.
func keepStreams(_ *translator, link *node) {
	loss := link.get("loss")
	if value, err := strconv.ParseFloat(loss.text(), 64); err == nil && value == 1 {
		loss.setText("0.999999999")
	}
}

func rewriteRestart(_ *translator, n *node) {
	n.setDefault("end", "all crashes")
	if n.get("node").text() == "all" {
		n.remove("node")
	}
}

func rewriteDisk(t *translator, n *node) {
	switch fault := n.remove("fault"); {
	case fault.text() == "slow":
		n.setDefault("delay", "disk")
	case fault.text() != "full":
		t.errorf(fault.at, "unknown fault %q: want full or slow", fault.text())
	case n.get("by") != nil:
		t.errorf(n.get("by").at, "by applies only to a slow disk")
	default:
		n.setDefault("fail", "disk")
	}
}
