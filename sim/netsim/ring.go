package netsim

// ring is a queue that grows as needed. It frees a large array when it is empty.
type ring[T any] struct {
	array []T // the length is 0 or a power of two
	first int
	len   int
}

const (
	minRing      = 8
	maxIdleQueue = 1 << 14 // a ring or a stream's buffer with more room is freed when it is empty
)

// at returns a pointer to the i-th element.
func (r *ring[T]) at(i int) *T { return &r.array[(r.first+i)&(len(r.array)-1)] }

func (r *ring[T]) push(v T) {
	if r.len == len(r.array) {
		grown := make([]T, max(minRing, 2*r.len))
		for i := range r.len {
			grown[i] = *r.at(i)
		}
		r.array, r.first = grown, 0
	}
	r.len++
	*r.at(r.len - 1) = v
}

func (r *ring[T]) pop() (v T) {
	v, *r.at(0) = *r.at(0), v
	r.first = (r.first + 1) & (len(r.array) - 1)
	if r.len--; r.len == 0 && len(r.array) > maxIdleQueue {
		*r = ring[T]{}
	}
	return v
}
