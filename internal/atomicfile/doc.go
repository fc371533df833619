// Package atomicfile replaces the files of a data directory, so that a crash or a
// power loss leaves either the old content or the new. A file has one writer at a time.
package atomicfile
