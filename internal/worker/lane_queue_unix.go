//go:build unix

package worker

// A laneQueue is a linked list of lanes. A lane is in at most one, and can leave it in constant time.
type laneQueue struct {
	first, last *Lane
	length      int
}

func (q *laneQueue) pushBack(l *Lane) { q.insert(l, q.last, nil) }

func (q *laneQueue) pushFront(l *Lane) { q.insert(l, nil, q.first) }

func (q *laneQueue) insert(l, previous, next *Lane) {
	l.in, l.previous, l.next = q, previous, next
	if previous == nil {
		q.first = l
	} else {
		previous.next = l
	}
	if next == nil {
		q.last = l
	} else {
		next.previous = l
	}
	q.length++
}

// dequeue removes the lane from its queue, if it is in one.
func (l *Lane) dequeue() {
	q := l.in
	if q == nil {
		return
	}
	if l.previous == nil {
		q.first = l.next
	} else {
		l.previous.next = l.next
	}
	if l.next == nil {
		q.last = l.previous
	} else {
		l.next.previous = l.previous
	}
	l.in, l.previous, l.next = nil, nil, nil
	q.length--
}
