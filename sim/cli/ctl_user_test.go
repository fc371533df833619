package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
)

func TestCtlBurstSearchesAsATypedUserWhoDoesNotLogIn(t *testing.T) {
	type sent struct{ user, login string }
	for _, row := range []struct {
		variable, flags string
		want            sent
	}{
		{"", "", sent{}},
		{"", "--user alice", sent{user: "alice"}},
		{"", "--user admin", sent{user: "admin"}},
		{"", "--user alice --as bob", sent{user: "bob"}},
		{"", "--user alice --password p", sent{login: "alice"}},
		{"", "--user alice --control http://bob:p@ADDRESS", sent{login: "bob"}},
		{"WLMSIM_USER=alice", "", sent{}},
		{"WLMSIM_USER=alice", "--user alice", sent{user: "alice"}},
		{"WLMSIM_AS=bob", "--user alice", sent{user: "bob"}},
		{"WLMSIM_PASSWORD=p", "--user alice", sent{login: "alice"}},
	} {
		t.Run(row.variable+" "+row.flags, func(t *testing.T) {
			if name, value, ok := strings.Cut(row.variable, "="); ok {
				t.Setenv(name, value)
			}
			bursts := make(chan sent, 1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/burst") {
					var b controlapi.Burst
					assert.NoError(t, json.NewDecoder(r.Body).Decode(&b))
					login, _, _ := r.BasicAuth()
					bursts <- sent{b.User, login}
				}
				io.WriteString(w, `{"nodes": [], "conclusion": {}}`)
			}))
			defer server.Close()

			line := strings.ReplaceAll("ctl burst --control ADDRESS "+row.flags, "ADDRESS", server.Listener.Addr().String())
			code, _, errs := command(strings.Fields(line)...)
			require.Zero(t, code, errs)
			require.Equal(t, row.want, <-bursts)
		})
	}
}
