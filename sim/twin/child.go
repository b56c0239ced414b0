package twin

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// How long a start takes, and a call of a function that says nothing else, drawn
// at random up to these; how many times longer a slow one takes, and how long one
// hangs that nobody ends.
const (
	maxStart  = 50 * time.Millisecond
	maxCall   = 20 * time.Millisecond
	slowTimes = 20
	hangTime  = 10 * time.Second
)

// child is what runs in the place of a worker process.
type child struct {
	flow     *Flow
	note     func(line string)
	vice     func() uint64
	until    time.Time             // when long functions return
	begins   func(seq uint64) bool // asked before a call begins: it may have been taken back
	requests io.Reader
	answers  io.Writer
	killed   chan struct{} // it is gone
	once     sync.Once
	told     chan struct{} // it is to end

	openInput func(hash [32]byte) (*os.File, error)

	runner       *standin.Runner // nil unless the worker serves standin.Module or an app
	app          *standin.App
	reportsCosts bool
	commit       string
	manifest     []byte        // of an app
	reader       *bufio.Reader // of requests
	early        []request     // calls that arrived while a generator waited
}

func (c *child) terminate() { c.once.Do(func() { close(c.told) }) }

// run answers calls until it ends.
func (c *child) run() {
	if !c.pass(rand.N(maxStart)) || !c.send(readyFrame(c.manifest...)) {
		return
	}
	c.reader = bufio.NewReaderSize(c.requests, 64<<10)
	for begun := false; ; {
		q, err := c.next()
		if err != nil || isClosed(c.told) || isClosed(c.killed) {
			return
		}
		q.begun, q.followed = begun, len(c.early) > 0 || hasRequest(c.reader)
		var lives bool
		if begun, lives = c.serve(q, drawVice(c.vice())); !lives {
			return
		}
	}
}

// serve runs one call, in a sound way or in another, unless it was taken back, and says
// whether the next one begins with its answer.
func (c *child) serve(q request, v Vice) (followed, lives bool) {
	if !q.begun && !c.begins(q.seq) {
		return false, c.send(leftFrame(q.seq))
	}
	if v == CrashBefore {
		return false, false
	}
	began := time.Now()
	c.note(fmt.Sprintf("began %s %d", q.call, q.attempt))
	c.note(fmt.Sprintf("code %s %d %s", q.call, q.attempt, c.commit))
	if c.flow.CPUs > 0 {
		c.note(fmt.Sprintf("runs %s %s", q.call, q.socket))
	}
	if !q.begun && !c.send(begunFrame(q.seq)) {
		return false, c.leave(q)
	}
	function, known := c.flow.function(q.function)
	if !c.work(function, v) {
		return false, c.leave(q)
	}
	end := &messages.Complete{}
	if c.runner == nil && UsesBlobs() {
		end.Outcome, end.Result, end.Failure = c.runWithBlobs(function, known, q)
	} else if c.runner == nil {
		end.Outcome, end.Result, end.Failure = function.run(known, q)
	} else if c.app != nil {
		end = c.runApp(q)
	} else if end = c.runStateful(q); end == nil {
		return false, c.leave(q)
	}
	if v == NoJSON && end.Outcome == messages.Outcome_OK {
		end.Result = []byte("{no JSON")
	}
	followed = q.followed && c.begins(q.seq+1)
	answer := slices.Concat(tagsFrame(q.seq, end.SetTags), costFrame(q.seq, end.Cost), shareableFrame(q.seq, end.Shareable), changesFrame(q.seq, end.Changes), doneFrame(q.seq, followed, end.Outcome, end.Result, end.Failure, began.UnixNano(), time.Now().UnixNano()))
	c.note(fmt.Sprintf("done %s %d %s", q.call, q.attempt, end.Outcome))
	return followed, c.answer(answer, v)
}

// leave ends the child in the middle of a call.
func (c *child) leave(q request) bool {
	c.note(fmt.Sprintf("left %s %d", q.call, q.attempt))
	return false
}

// work lets the time of a call go by.
func (c *child) work(f Function, v Vice) bool {
	d := rand.N(max(maxCall, time.Duration(f.Time)))
	if v == Slow {
		d *= slowTimes
	}
	if f.Long {
		d = min(d, max(maxCall, time.Until(c.until)))
	}
	switch v {
	case CrashDuring:
		c.pass(d)
		return false
	case Hang:
		c.pass(hangTime)
		return false
	case Late:
		select {
		case <-c.told:
			return true
		case <-c.killed:
		case <-time.After(hangTime):
		}
		return false
	}
	return c.pass(d)
}

// answer sends what a call gave, or something in its place.
func (c *child) answer(answer []byte, v Vice) bool {
	switch v {
	case Garbage:
		for i := range answer {
			answer[i] = byte(rand.Uint32())
		}
	case Truncated:
		c.send(answer[:rand.IntN(len(answer))])
		return false
	case Oversized:
		answer[0] = 0xff
	case Duplicate:
		c.send(answer)
	}
	return c.send(answer) && v != CrashAfter
}

func (c *child) send(frame []byte) bool {
	if isClosed(c.killed) {
		return false
	}
	_, err := c.answers.Write(frame)
	return err == nil
}

// pass lets time go by. false: the child was ended meanwhile.
func (c *child) pass(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-c.told:
	case <-c.killed:
	}
	return false
}

// run gives what a function answers to a call.
func (x Function) run(known bool, q request) (messages.Outcome, []byte, *messages.Failure) {
	if !known {
		return messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "AttributeError", Message: "the module has no function " + q.function}
	}
	arguments, err := x.bind(q.arguments)
	if err != nil {
		return messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "TypeError", Message: err.Error()}
	}
	if rand.Float64() < x.Fails {
		return messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "RuntimeError", Message: "it fails sometimes"}
	}
	result, err := json.Marshal(x.Name + "(" + strings.Join(arguments, ",") + ")")
	if err != nil {
		panic(err) // a text always has a JSON form
	}
	return messages.Outcome_OK, result, nil
}
