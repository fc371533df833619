package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// openTerminal returns both ends of a pseudoterminal.
func openTerminal(t *testing.T) (keyboard, terminal *os.File) {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no pseudoterminals:", err)
	}
	t.Cleanup(func() { keyboard.Close() })
	require.NoError(t, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { terminal.Close() })
	return keyboard, terminal
}

func TestPasswordPromptRestoresTheTerminal(t *testing.T) {
	t.Parallel()
	// A server that accepts only the typed password, and then has nothing to import.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "typed" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	for _, test := range []struct {
		name, keys string // Without keys, the command gets SIGTERM.
		code       int
		printed    string
	}{
		{"Ctrl-C", "ty\x03", exitInterrupted, "wlmsim: interrupted"},
		{"SIGTERM", "", exitInterrupted, "wlmsim: interrupted"},
		{"Enter", "typed\r", exitInconclusive, "reports no data node"},
	} {
		t.Run(test.name, func(t *testing.T) {
			keyboard, terminal := openTerminal(t)
			echoes := func() bool {
				state, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
				return err == nil && state.Lflag&unix.ECHO != 0
			}
			output := filepath.Join(t.TempDir(), "a.yaml")
			c := exec.CommandContext(t.Context(), "wlmsim", "import", server.URL, "--server-user", "admin", "-o", output)
			c.Env = append(os.Environ(), passwordVariable+"=")
			c.Stdin = terminal
			c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			var printed strings.Builder
			c.Stderr = &printed
			require.NoError(t, c.Start())
			awaitWhileRunning(t, c, func() bool { return !echoes() })
			var err error
			if test.keys == "" {
				err = c.Process.Signal(syscall.SIGTERM)
			} else {
				_, err = keyboard.WriteString(test.keys)
			}
			require.NoError(t, err)
			require.Error(t, c.Wait())
			require.Equal(t, test.code, c.ProcessState.ExitCode())
			require.Regexp(t, "(?s)^password for admin: \n.*"+test.printed, printed.String())
			require.NotContains(t, printed.String(), "context canceled")
			require.True(t, echoes())
		})
	}
}
