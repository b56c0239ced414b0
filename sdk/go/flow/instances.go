package flow

import (
	"container/list"
	"slices"
	"sync"
	"time"
)

const (
	maxInstances      = 10_000 // that are idle
	maxActorInstances = 8      // of one actor, which concurrent readers leave behind
	instanceLifetime  = 5 * time.Minute
)

// An instanceCache has the idle instances of a program. All its runners share it.
type instanceCache struct {
	limit    int
	lifetime time.Duration
	evicting sync.WaitGroup

	mu      sync.Mutex
	actors  map[actorKey][]*list.Element // oldest first
	order   list.List                    // of *idleInstance, oldest first
	timer   *time.Timer                  // nil unless it is pending
	runners int
}

type idleInstance struct {
	*instance
	tag   string // of the state that it stands for
	since time.Time
}

// take removes and returns an actor's instance with a tag, or returns nil. A writer outdates all other
// instances, so take deactivates those.
func (c *instanceCache) take(key actorKey, tag string, isWriter bool) (found *instance) {
	var outdated []*instance
	c.mu.Lock()
	for _, e := range slices.Backward(slices.Clone(c.actors[key])) {
		if found == nil && e.Value.(*idleInstance).tag == tag {
			found = c.remove(e)
		} else if isWriter {
			outdated = append(outdated, c.remove(e))
		}
	}
	c.mu.Unlock()
	for _, i := range outdated {
		i.release(true)
	}
	return found
}

// put adds an instance whose value corresponds to the state with a tag.
func (c *instanceCache) put(i *instance, tag string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.actors == nil {
		c.actors = map[actorKey][]*list.Element{}
	}
	c.actors[i.key] = append(c.actors[i.key], c.order.PushBack(&idleInstance{i, tag, time.Now()}))
	if own := c.actors[i.key]; len(own) > maxActorInstances {
		c.evict(own[0])
	} else if c.order.Len() > c.limit {
		c.evict(c.order.Front())
	}
	if c.timer == nil {
		c.timer = time.AfterFunc(c.lifetime, c.expire)
	}
}

func (c *instanceCache) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.timer = nil; c.timer == nil && c.order.Len() > 0; {
		if left := c.lifetime - time.Since(c.order.Front().Value.(*idleInstance).since); left > 0 {
			c.timer = time.AfterFunc(left, c.expire)
		} else {
			c.evict(c.order.Front())
		}
	}
}

// evict deactivates an instance in the background, because the user's code may block.
func (c *instanceCache) evict(e *list.Element) {
	i := c.remove(e)
	c.evicting.Add(1)
	go func() {
		defer c.evicting.Done()
		i.release(true)
	}()
}

func (c *instanceCache) remove(e *list.Element) *instance {
	i := c.order.Remove(e).(*idleInstance).instance
	if c.actors[i.key] = slices.DeleteFunc(c.actors[i.key], func(other *list.Element) bool { return other == e }); len(c.actors[i.key]) == 0 {
		delete(c.actors, i.key)
	}
	return i
}

// join registers a runner. When the last runner has called leave, all instances have been deactivated.
func (c *instanceCache) join() (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.runners++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.runners--; c.runners > 0 {
			return
		}
		for c.order.Len() > 0 {
			c.evict(c.order.Front())
		}
		if c.timer != nil && c.timer.Stop() {
			c.timer = nil
		}
		c.evicting.Wait() // the lock keeps a new runner from adding to the group meanwhile
	}
}

// joinInstances is join for a program's cache, if it has one.
func (a app) joinInstances() (leave func()) {
	for _, f := range a {
		if f.instances != nil {
			return f.instances.join()
		}
	}
	return func() {}
}
