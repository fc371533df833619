package minheap

import "time"

// Item is a value that is due at a time. Seq breaks ties.
type Item[T any] struct {
	At    time.Duration
	Seq   uint64
	Value T
}

func (a *Item[T]) before(b *Item[T]) bool { return a.At < b.At || a.At == b.At && a.Seq < b.Seq }

// Heap is a 4-ary min-heap: element 0 is due first. It is not safe for concurrent use.
type Heap[T any] []Item[T]

// Push adds a value.
func (h *Heap[T]) Push(at time.Duration, seq uint64, value T) {
	item := Item[T]{at, seq, value}
	*h = append(*h, item)
	items, i := *h, len(*h)-1
	for i > 0 {
		parent := (i - 1) / 4
		if !item.before(&items[parent]) {
			break
		}
		items[i] = items[parent]
		i = parent
	}
	items[i] = item
}

// Pop removes the item that is due first. The heap must not be empty.
func (h *Heap[T]) Pop() Item[T] {
	items, last := *h, len(*h)-1
	first, i := items[0], 0
	for 4*i+1 < last {
		least := 4*i + 1
		for child := least + 1; child < min(4*i+5, last); child++ {
			if items[child].before(&items[least]) {
				least = child
			}
		}
		if !items[least].before(&items[last]) {
			break
		}
		items[i] = items[least]
		i = least
	}
	items[i] = items[last]
	items[last] = Item[T]{}
	*h = items[:last]
	return first
}
