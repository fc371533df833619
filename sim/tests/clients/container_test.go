package clients_test

import (
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The settings and the health check of the image, without an engine for containers.
func TestTheCommandsOfTheImage(t *testing.T) {
	file := readFile(t, filepath.Join(root, "deploy/Containerfile"))
	env := regexp.MustCompile(`(?m)^ENV WLMSIM_HTTP=(.*):9200 WLMSIM_SECURE=\S+$`).FindStringSubmatch(file)
	check := regexp.MustCompile(`(?m)^HEALTHCHECK .* CMD (.*)$`).FindStringSubmatch(file)
	dir := t.TempDir()
	t.Setenv("WLMSIM_SECURE", dir)
	first, err := url.Parse(up(t, "--http", env[1]+":0", "--tls-name", "search.example").urls[0])
	require.NoError(t, err)
	t.Setenv("WLMSIM_HTTP", net.JoinHostPort(env[1], first.Port()))
	require.Contains(t, commandOutput(t, "sh", "-c", check[1]), `"status":"green"`)

	status := func(login string) string { // at an address to which a node on 127.0.0.1 would not listen
		at := "search.example:" + first.Port()
		return commandOutput(t, append(strings.Fields("curl -s --noproxy * -o /dev/null -w %{http_code} --cacert"), filepath.Join(dir, "ca.pem"),
			"--resolve", at+":127.0.0.2", "-u", login, "https://"+at+"/logs/_search")...)
	}
	require.Equal(t, "200", status("alice:"+readFile(t, filepath.Join(dir, "password"))))
	require.Equal(t, "401", status("alice:any"))

	t.Setenv("WLMSIM_SECURE", t.TempDir())
	require.Error(t, command(t, "sh", "-c", check[1]).Run(), "healthy before the cluster is ready")
}
