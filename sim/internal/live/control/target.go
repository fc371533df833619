package control

// Target has the flags with which `wlmsim ctl` reaches a cluster, quoted for a shell, as in
// "--control 127.0.0.1:9390". Without them, a suggested command would go to the cluster at the default address,
// which has its own nodes and fault IDs. The zero value stands for that cluster.
//
// Only the client knows its Target. So text that any client can get, such as an error or [Status.Quorum], must not
// suggest a command.
type Target string

// Command returns the command line that has these arguments, such as "heal f1". The flags come first, so that a
// line that is copied only in part does not run against another cluster.
func (t Target) Command(arguments string) string {
	if t == "" {
		return "wlmsim ctl " + arguments
	}
	return "wlmsim ctl " + string(t) + " " + arguments
}

// Suggest ends a sentence such as "To end it, " with a command. A command with flags is long, so it gets an
// indented line of its own, which ctl does not wrap. If the line were wrapped between "heal" and "f1", a user who
// copied only the first line would end every fault.
func (t Target) Suggest(arguments string) string {
	if t == "" {
		return "run: " + t.Command(arguments)
	}
	return "run:\n  " + t.Command(arguments)
}
