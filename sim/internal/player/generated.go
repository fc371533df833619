package player

// The command wlmsim fuzz generates its tests as ordinary scenario files, so that a saved test fails
// in the same way when it is run again. Those tests need some behaviour for which scenarios have no
// key. They request it through these marker strings, which package world recognizes.
const (
	// GeneratedAbout is the "about" text of every scenario that wlmsim fuzz generates. A scenario with
	// this text is checked more strictly than a user's. Also, an index that is deleted and created
	// again gets back the aliases that the file declares.
	GeneratedAbout = "A generated test, which is checked more strictly as long as it has this sentence."
	// CommonOpaqueID lets a generated test send several searches with the same X-Opaque-Id header, as
	// dashboards do. A search whose id starts with "dashboard-" reaches the node with the header value
	// "dashboard".
	CommonOpaqueID = "dashboard"
)
