// Package lockfile keeps two processes from using one directory. Start with [Acquire].
//
// The operating system ends a lock together with its process, so the file of a killed process blocks nobody.
package lockfile
