package flow

import (
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// A coroutine is a goroutine that runs only while the runner waits for it.
type coroutine struct {
	resumed chan struct{} // is closed by an eviction
	paused  chan struct{} // also reports a misuse
	evicted atomic.Bool
	misuse  atomic.Pointer[string] // the line at which another goroutine has entered it
}

// start creates the goroutine, which calls body when it is first resumed. If body does not return,
// the goroutine calls failed.
func (c *coroutine) start(body func(), failed func(error)) {
	c.resumed, c.paused = make(chan struct{}, 1), make(chan struct{}, 2)
	go c.root(body, failed)
}

func (c *coroutine) root(body func(), failed func(error)) {
	growStack(0)
	returned := false
	defer func() {
		if recovered := recover(); !c.evicted.Load() {
			if !returned {
				failed(panicError(recovered))
			}
			c.paused <- struct{}{}
		}
	}()
	c.awaitTurn()
	body()
	returned = true
}

// resume runs the goroutine until it pauses or ends. After a misuse, it may still be running.
func (c *coroutine) resume() {
	c.resumed <- struct{}{}
	<-c.paused
}

func (c *coroutine) pause() {
	c.paused <- struct{}{}
	c.awaitTurn()
}

func (c *coroutine) awaitTurn() {
	if <-c.resumed; c.evicted.Load() {
		runtime.Goexit() // unlike a panic, the function cannot recover from it
	}
}

// evict ends the goroutine. It does not wait, because deferred code may block.
func (c *coroutine) evict() {
	if !c.evicted.Swap(true) {
		close(c.resumed)
	}
}

// enter guards every operation, and returns the line of the user's code. It ends the calling
// goroutine if that is another one, or has been evicted.
func (c *coroutine) enter() (line string) {
	var buffer [32]uintptr
	stack := buffer[:runtime.Callers(3, buffer[:])]
	for len(stack) == cap(stack) {
		stack = make([]uintptr, 4*len(stack))
		stack = stack[:runtime.Callers(3, stack)]
	}
	for i := 0; line == "" && i < len(stack); i++ {
		line = siteOf(stack[i]).line
	}
	own := false
	for i := len(stack) - 1; !own && i >= 0; i-- {
		own = siteOf(stack[i]).isRoot
	}
	if !own {
		if where := line; c.misuse.CompareAndSwap(nil, &where) {
			c.paused <- struct{}{}
		}
	}
	if !own || c.evicted.Load() {
		runtime.Goexit()
	}
	return line
}

// A site describes a program counter.
type site struct {
	line   string // FILE:LINE, or empty in this package and the standard library's runtime
	isRoot bool
}

// sites caches siteOf, which would otherwise be the main cost of a request.
var sites sync.Map

func siteOf(pc uintptr) site {
	if s, ok := sites.Load(pc); ok {
		return s.(site)
	}
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	name, isOurs := strings.CutPrefix(frame.Function, "github.com/elasticcode/flow/sdk/go/flow.")
	s := site{isRoot: isOurs && name == "(*coroutine).root"}
	if !isOurs && !strings.HasPrefix(name, "runtime.") {
		s.line = path.Base(frame.File) + ":" + strconv.Itoa(frame.Line)
	}
	sites.Store(pc, s)
	return s
}
