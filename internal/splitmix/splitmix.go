package splitmix

import "math/bits"

// Golden is the generator's increment: 2^64 divided by the golden ratio.
const Golden = 0x9e3779b97f4a7c15

// Mix is a bijection in which each bit of the result depends on every bit of z.
func Mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Source is a generator whose value is its state. It is not safe for concurrent use.
type Source uint64

// Next returns the next number.
func (s *Source) Next() uint64 {
	*s += Golden
	return Mix(uint64(*s))
}

// UpTo returns a uniform number in [0, most]. most must be below 2^64-1.
func (s *Source) UpTo(most uint64) uint64 {
	high, _ := bits.Mul64(s.Next(), most+1)
	return high
}

// Float returns a uniform number in [0, 1).
func (s *Source) Float() float64 { return float64(s.Next()>>11) / (1 << 53) }

// Derive returns the seed for these names. ("a", "bc") and ("ab", "c") give different seeds.
func Derive(seed uint64, names ...string) uint64 {
	h := Mix(seed)
	for _, name := range names {
		for i := range len(name) {
			h = (h ^ uint64(name[i])) * 0x100000001b3 // This is a round of FNV-1a.
		}
		h = Mix(h ^ uint64(len(name)))
	}
	return h
}

// Stream is a seed from which independent seeds can be derived, by name or by number. Drawing numbers from one
// stream does not change any other.
type Stream uint64

// Root returns the stream of a run, from which all others derive.
func Root(seed uint64) Stream { return Stream(seed).Named("wlmsim") }

// Named returns the substream with these names.
func (s Stream) Named(names ...string) Stream { return Stream(Derive(uint64(s)+Golden, names...)) }

// At returns the substream with a number.
func (s Stream) At(number uint64) Stream { return Stream(Mix(uint64(s) + (number+1)*Golden)) }

// Seed returns a seed for another generator.
func (s Stream) Seed() uint64 { return Mix(uint64(s)) }

// Source returns a generator at the start of the stream.
func (s Stream) Source() *Source { return new(Source(s)) }
