// Package draws has what the parser, the player and the reports share about a scenario whose seed
// draws times and nodes. It keeps that out of the public API.
//
// A step's ranges are in [WidthsOf]. A result has the drawn values in a field of its own, and two kinds
// of notes from which a summary of seeds is made, also after a merge. Their subjects carry the values:
//
//	range: steps.boom.at=980ms..1.06s   see [RangeSubject]
//	no effect: steps.boom               see [NoEffectSubject]
//
// Stored results have these subjects, so they must not change.
package draws
