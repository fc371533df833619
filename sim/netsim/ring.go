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
		r.grow()
	}
	r.len++
	*r.at(r.len - 1) = v
}

// grow doubles the array of a full ring, and moves the elements to its start.
func (r *ring[T]) grow() {
	grown := make([]T, max(minRing, 2*r.len))
	for i := range r.len {
		grown[i] = *r.at(i)
	}
	r.array = grown
	r.first = 0
}

func (r *ring[T]) pop() T {
	v := *r.at(0)
	var zero T
	*r.at(0) = zero // Clear the slot, so that the element can be garbage collected.
	r.first = (r.first + 1) & (len(r.array) - 1)
	r.len--
	if r.len == 0 && len(r.array) > maxIdleQueue {
		*r = ring[T]{}
	}
	return v
}
