package campaign

// RunCheck is a name of release e61ace6.
//
// Deprecated: Use [ProcessCheck].
const RunCheck = ProcessCheck
