package importer_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func steady() fake { return fake{indices: []string{"logs"}, traffic: []traffic{{"logs", 10, 80, 120}}} }

func TestDisturbedCountersKeepTheRate(t *testing.T) {
	// Between from and to, a counter lacks some seconds of its history.
	for name, test := range map[string]struct {
		counter        string
		from, to, lost float64
	}{
		"reset":                  {"logs", 7, 99, 5007},
		"moved shard":            {"logs", 7, 99, 2500},
		"incomplete reading":     {"logs", 7, 8, 2500},
		"incomplete at first":    {"logs", 0, 1, 2500},
		"incomplete at last":     {"logs", 20, 99, 2500},
		"index missing":          {"logs", 7, 9, 9999},
		"index missing at first": {"logs", 0, 2, 9999},
		"index created":          {"logs", 0, 99, 5000.1},
		"node restarts":          {"n1", 7, 99, 5007},
		"node missing at first":  {"n1", 0, 2, 9999},
	} {
		f := steady()
		f.uptime = func(counter string, second float64) float64 {
			if counter == test.counter && second >= test.from && second < test.to {
				second -= test.lost
			}
			return 5000 + second
		}
		seen := f.watch(t)
		require.Len(t, seen.Indices, 1, name)
		require.InDelta(t, 10, seen.Indices[0].Rate, 0.2, name)
		require.InDelta(t, 10, seen.Searches, 0.2, name)
	}
}

func TestBusyClusterIsRetriedAndForbiddenRouteSkipped(t *testing.T) {
	f := steady()
	f.status = func(path string, second int) int {
		switch {
		case second == 0:
			return http.StatusTooManyRequests
		case second == 5:
			return -1
		case path == "/_rules/workload_group":
			return http.StatusForbidden
		}
		return 0
	}
	seen := f.watch(t)
	require.InDelta(t, 10, seen.Indices[0].Rate, 0.2)
	require.NotContains(t, seen.Skipped, "readings")
	require.Contains(t, seen.Skipped["rules"], "cluster:admin/opensearch/rule/_get")
}

func TestCountersBecomeTheSearchesThatNodesCounted(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for name, test := range map[string]struct {
		fake
		want map[string]float64
	}{
		"today and the week": {fake{indices: week(), traffic: []traffic{{"logs-2026.03.17", 20, 80, 120}, {"logs-*", 2, 80, 260}}}, map[string]float64{"logs-2026.03.17": 20, "logs-*": 2}},
		"tenants":            {fake{indices: []string{"t-1", "t-2"}, traffic: []traffic{{"t-1", 5, 80, 120}, {"t-2", 6, 80, 120}}}, map[string]float64{"t-1": 5, "t-2": 6}},
		"across series":      {fake{indices: []string{"a", "b"}, traffic: []traffic{{"*", 9, 80, 160}}}, map[string]float64{"a,b": 9}},
		"data stream":        {fake{indices: []string{".ds-web-000001", ".ds-web-000002"}, traffic: []traffic{{"*", 9, 80, 160}}}, map[string]float64{"web": 9}},
		"system index":       {fake{indices: []string{".kibana_1", "2024-logs"}, traffic: []traffic{{".k*", 30, 1, 1}, {"2*", 9, 80, 120}}}, map[string]float64{"2024-logs": 9}},
	} {
		d := test.watch(t).Draft(40, true)
		require.NoError(t, d.Verify(), name)
		require.Empty(t, d.File.Imported.Warnings, name)
		require.Equal(t, 13, d.File.Cluster.Workers)
		rates := map[string]float64{}
		for _, l := range d.File.Load {
			rates[l.Index] = l.Rate.Count
			require.Equal(t, scenario.ViaData, l.Via.Word)
		}
		require.InDeltaMapValues(t, test.want, rates, 0.2, name)
	}
}

func TestVerifyWarnsIfTheSimulationIsFarOff(t *testing.T) {
	d := fake{indices: []string{"logs"}, traffic: []traffic{{"logs", 10, 5, 900}}}.watch(t).Draft(40, true)
	require.NoError(t, d.Verify())
	require.Contains(t, string(d.Text()), "far from what was observed")
	require.ErrorContains(t, fake{indices: week()}.watch(t).Draft(40, true).Verify(), "received no searches")
}

func TestClientCertificateIsPresented(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, fmt.Sprint("certificates: ", len(r.TLS.PeerCertificates)), http.StatusTeapot)
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.StartTLS()
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	pemFile := func(kind string, der []byte) string {
		return writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	cert := pemFile("CERTIFICATE", server.Certificate().Raw)
	_, err = importer.Watch(t.Context(), importer.Login{URL: server.URL, CA: cert, Cert: cert, Key: pemFile("PRIVATE KEY", key)}, time.Second, nil)
	require.ErrorContains(t, err, "certificates: 1")
}
