package cli

import (
	"os"

	"golang.org/x/sys/windows"
)

// supportsEscapes turns on ANSI escape sequences (colours, erasing a line) in a Windows console, and
// reports whether that succeeded.
func supportsEscapes(f *os.File) bool {
	console := windows.Handle(f.Fd())
	var mode uint32
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
