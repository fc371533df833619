package cluster

import "strconv"

// MaxQueued is the most searches of one group that may wait on a node, in all its buckets together. It is also the
// highest size_per_bucket.
const MaxQueued = 1000

// QueueSizeKey is the only key of a group's "queue" object.
const QueueSizeKey = "size_per_bucket"

// Queue is a group's request queue, in which searches wait for a permit of node_limit instead of getting 429.
type Queue struct {
	SizePerBucket int `json:"size_per_bucket"` // With 0, no search waits.
}

// Size returns how many searches may wait in each bucket of a node. It is 0 if q is nil.
func (q *Queue) Size() int {
	if q == nil {
		return 0
	}
	return q.SizePerBucket
}

// ParseQueue returns the queue whose size is written as text. Its errors have OpenSearch's wording.
func ParseQueue(text string) (Queue, error) {
	size, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return Queue{}, invalidQueueSize(text, "Failed to parse value ["+text+"] for setting ["+QueueSizeKey+"]")
	}
	q := Queue{int(size)}
	return q, q.check()
}

func (q *Queue) check() error {
	rule := ""
	switch {
	case q.Size() < 0:
		rule = "must be non-negative"
	case q.Size() > MaxQueued:
		rule = "must not exceed " + strconv.Itoa(MaxQueued)
	default:
		return nil
	}
	text := strconv.Itoa(q.Size())
	return invalidQueueSize(text, "queue."+QueueSizeKey+" "+rule+" but was "+text)
}

func invalidQueueSize(text, why string) error {
	return Errorf(IllegalArgument, "Invalid value '%s' for queue.%s: %s", text, QueueSizeKey, why)
}
