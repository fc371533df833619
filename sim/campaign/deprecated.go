package campaign

// RunCheck is the name that ProcessCheck had before version 0.1.0.
//
// Deprecated: Use [ProcessCheck].
const RunCheck = ProcessCheck
