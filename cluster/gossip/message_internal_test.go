package gossip

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestDecodingReversesEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		line := rapid.StringMatching(`[^\n]*`)
		from, to := line.Draw(t, "from"), line.Draw(t, "to")
		batch := rapid.SliceOf(rapid.Custom(func(t *rapid.T) message {
			return message{
				kind: kind(rapid.Byte().Draw(t, "kind")), status: status(rapid.Byte().Draw(t, "status")),
				id: rapid.Uint64().Draw(t, "id"), body: rapid.SliceOf(rapid.Byte()).Draw(t, "body"),
			}
		})).Draw(t, "batch")

		b := appendBatch(nil, from, to, batch)
		gotFrom, gotTo, got, err := decodeBatch(b, nil)
		require.NoError(t, err)

		require.Equal(t, from, string(gotFrom))
		require.Equal(t, to, string(gotTo))
		require.Equal(t, len(batch), len(got))
		for i := range batch {
			require.Equal(t, batch[i].kind, got[i].kind)
			require.Equal(t, batch[i].status, got[i].status)
			require.Equal(t, batch[i].id, got[i].id)
			require.Equal(t, string(batch[i].body), string(got[i].body))
		}
	})
}

func TestIncarnationHasOneTextForm(t *testing.T) {
	for _, s := range []string{"m1@10.0.0.1:7946#2s", "a.b@[2001:db8::1]:1#0"} {
		i, err := parseIncarnation(s)
		require.NoError(t, err)
		require.Equal(t, s, i.String())
	}

	malformed := []struct{ name, text string }{
		{"empty", ""},
		{"only a name", "m1"},
		{"no number", "m1@10.0.0.1:7946"},
		{"no name", "@10.0.0.1:7946#1"},
		{"no port", "m1@10.0.0.1#1"},
		{"leading zero", "m1@10.0.0.1:7946#01"},
		{"unspecified address", "m1@0.0.0.0:1#1"},
		{"empty number", "m1@10.0.0.1:7946#"},
		{"number before the address", "m1#1@10.0.0.1:7946"},
		{"space in the name", "a b@10.0.0.1:7946#1"},
	}

	for _, row := range malformed {
		_, err := parseIncarnation(row.text)
		require.ErrorIs(t, err, errMalformed, "%s: %q", row.name, row.text)
	}
}

// Malformed batches give an error, never a panic or a large allocation.
func FuzzDecodeBatch(f *testing.F) {
	f.Add(appendBatch(nil, "m1@10.0.0.1:7946#1", "m2@10.0.0.2:7946#1", []message{{kind: kindRequest, id: 1, body: []byte("body")}, {kind: kindPing, id: 2}}))
	f.Add([]byte("a\nb\n\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01\xff\xff\xff\xff"))

	f.Fuzz(func(t *testing.T, b []byte) {
		from, to, batch, err := decodeBatch(b, nil)
		if err == nil && string(appendBatch(nil, string(from), string(to), batch)) != string(b) {
			t.Errorf("%q is encoded differently", b)
		}
	})
}
