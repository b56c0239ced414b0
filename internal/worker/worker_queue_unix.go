//go:build unix

package worker

// A workerQueue is a linked list of workers. A worker is in at most one, and can leave it in constant time.
type workerQueue struct {
	first, last *PoolWorker
	length      int
}

func (q *workerQueue) pushBack(v *PoolWorker) { q.insert(v, q.last, nil) }

func (q *workerQueue) pushFront(v *PoolWorker) { q.insert(v, nil, q.first) }

func (q *workerQueue) insert(v, previous, next *PoolWorker) {
	v.in, v.previous, v.next = q, previous, next
	if previous == nil {
		q.first = v
	} else {
		previous.next = v
	}
	if next == nil {
		q.last = v
	} else {
		next.previous = v
	}
	q.length++
}

// dequeue removes the worker from its queue, if it is in one.
func (v *PoolWorker) dequeue() {
	q := v.in
	if q == nil {
		return
	}
	if v.previous == nil {
		q.first = v.next
	} else {
		v.previous.next = v.next
	}
	if v.next == nil {
		q.last = v.previous
	} else {
		v.next.previous = v.previous
	}
	v.in, v.previous, v.next = nil, nil, nil
	q.length--
}
