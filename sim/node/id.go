package node

import (
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"sync"
)

// idGenerator generates random IDs in OpenSearch's format: 16 bytes in URL-safe base64. It is seeded,
// so that a run with the same seed gets the same IDs.
type idGenerator struct {
	mu     sync.Mutex
	source *rand.ChaCha8
}

// newIDGenerator returns a generator for a seed. Generators with the same seed but different purposes
// yield unrelated IDs.
func newIDGenerator(seed uint64, purpose string) *idGenerator {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], seed)
	copy(key[8:], purpose)
	return &idGenerator{source: rand.NewChaCha8(key)}
}

func (i *idGenerator) next() string {
	var raw [16]byte
	i.mu.Lock()
	_, _ = i.source.Read(raw[:]) // ChaCha8.Read never fails.
	i.mu.Unlock()
	return base64.RawURLEncoding.EncodeToString(raw[:])
}

// NewID derives a node ID of 22 URL-safe characters from seed, for [Config.ID]. It differs from the IDs
// that a node with the same [Config.Seed] generates.
func NewID(seed uint64) string { return newIDGenerator(seed, "of a node").next() }
