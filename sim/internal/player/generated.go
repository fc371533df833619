package player

// A test of wlmsim fuzz is a scenario file, so that a saved one fails in the same way. These
// constants say in such a file what no key of a scenario can. Package world acts on them.
const (
	// GeneratedAbout is the "about" of a generated cluster. Its run is checked more strictly than a
	// user's scenario, and an index that it creates again returns to its declared aliases.
	GeneratedAbout = "A generated test, which is checked more strictly as long as it has this sentence."
	// CommonOpaqueID is the X-Opaque-Id that nodes get for each search of a generated cluster whose
	// id begins with this word and a hyphen.
	CommonOpaqueID = "dashboard"
)
