package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

const (
	defaultLineConcurrency = 256 // default number of calls in flight
	maxReportedLines       = 10  // number of failed lines that are reported individually
)

// lineFlags holds the flags for sending one call for each line of stdin.
type lineFlags struct {
	given       bool
	concurrency wholeValue
}

func (f *lineFlags) define(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.given, "json-lines", false, "send one call for each line of JSON on stdin, and print one result per line in the same order")
	cmd.Flags().Var(&f.concurrency, "concurrency", fmt.Sprintf("maximum number of concurrent calls with --json-lines, up to %d (default %d)", client.MaxUnanswered, defaultLineConcurrency))
}

// check rejects conflicting flags, and returns the concurrency limit.
func (f *lineFlags) check(cmd *cobra.Command) (limit int, err error) {
	refuse := func(subject, why string) (int, error) {
		return 0, messages.Errorf(messages.Invalid, cmd.CommandPath(), subject, "%s", why)
	}
	changed := func(name string) bool { return cmd.Flag(name) != nil && cmd.Flag(name).Changed }
	switch {
	case !f.given && f.concurrency.given:
		return refuse("--concurrency", "this flag requires --json-lines")
	case f.given && changed("follow"):
		return refuse("--follow", "this flag cannot be used with --json-lines")
	case f.given && (changed("data") || changed("argument")):
		return refuse("--json-lines", "this flag reads data from stdin and cannot be used with --data or --argument")
	case !f.concurrency.given:
		return defaultLineConcurrency, nil
	case f.concurrency.number < 1 || f.concurrency.number > client.MaxUnanswered:
		return refuse("--concurrency", fmt.Sprintf("value must be from 1 to %d", client.MaxUnanswered))
	}
	return int(f.concurrency.number), nil
}

// inputLine is a line of stdin that was sent, or that is invalid.
type inputLine struct {
	number int
	tag    uint64 // matches the response
	bad    error
}

// lineRun sends one call for each line. It reads a line only when it can send it, and holds a result only
// until the earlier results are printed.
type lineRun struct {
	c       *cli
	flags   *callFlags
	stream  *client.Stream
	request func(line string) *messages.RunRequest
	tokens  chan struct{}  // one token for each line that was read but not yet printed
	sent    chan inputLine // in input order; closed at the end of the input
	broken  error          // read error; valid after sent is closed

	answers map[uint64]client.Answer // responses that arrived out of order
	lines   int64
	missed  int64 // lines without a result
	first   error // error of the first such line
}

// eachLine sends one call for each line of stdin. request builds the call from a line.
func (c *cli) eachLine(ctx context.Context, socket string, f *callFlags, limit int, request func(line string) *messages.RunRequest) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	if _, err := net.Get(ctx, messages.Kind_KIND_SOCKET, socket); err != nil {
		return err // report this once instead of for each line
	}
	r := &lineRun{c: c, flags: f, stream: net.Stream(ctx), request: request, answers: map[uint64]client.Answer{},
		tokens: make(chan struct{}, limit), sent: make(chan inputLine, limit)}
	defer r.stream.Close()
	if c.in != nil && isTerminal(c.in) {
		c.notef("enter one line of JSON for each call, then press Ctrl-D; %s", linesOfAFile)
	}
	go r.send(ctx)
	for line := range r.sent {
		if err = r.print(line); err != nil {
			break
		}
		<-r.tokens
	}
	switch {
	case ctx.Err() != nil && len(r.tokens) > 0:
		return hinted{ctx.Err(), r.interruptHint(socket)}
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return err
	case r.broken != nil:
		return r.broken
	case r.missed > 0 && f.id != "" && errors.As(r.first, new(callFailed)):
		return hinted{linesFailed{r}, "repeating this --id returns the same failures; after a fix, retry each failed call in the output with: flowcli rerun CALL --wait"}
	case r.missed > 0:
		return linesFailed{r}
	case r.lines == 0:
		c.notef("stdin was empty, so no calls were sent; %s", linesOfAFile)
	}
	return nil
}

const linesOfAFile = "to read a file, use: --json-lines < FILE"

// interruptHint explains what happens to the calls in flight after an interrupt.
func (r *lineRun) interruptHint(socket string) string {
	hint := fmt.Sprintf("calls that were already sent continue: flowcli ls calls -s %s -u lists them, and flowcli task cancel -s %[1]s cancels all of the socket's calls", socket)
	if r.flags.id != "" {
		return hint + "; repeating the command does not run any line twice"
	}
	return hint + "; repeating the command runs every line again, unless you used --id KEY from the start"
}

func (r *lineRun) send(ctx context.Context) {
	defer close(r.sent)
	if r.c.in == nil {
		return
	}
	// Windows editors and shell redirection write UTF-16, or UTF-8 with a byte order mark.
	lines := bufio.NewScanner(transform.NewReader(interruptible{ctx, r.c.in}, unicode.BOMOverride(transform.Nop)))
	lines.Buffer(nil, maxStdin)
	number := 0
	for lines.Scan() {
		number++
		text := strings.TrimSpace(lines.Text())
		if text == "" {
			continue
		}
		select {
		case r.tokens <- struct{}{}:
		case <-ctx.Done():
			return
		}
		line := inputLine{number: number}
		if line.bad = json.Unmarshal([]byte(text), new(json.RawMessage)); line.bad == nil {
			var err error
			if line.tag, err = r.submit(text, number); err != nil {
				return // Receive returns the same error
			}
		}
		r.sent <- line
	}
	if err := lines.Err(); err != nil {
		r.broken = messages.Errorf(messages.Invalid, "read stdin", fmt.Sprintf("line %d", number+1), "%v", err)
	}
}

// submit sends a call. With --id, each line gets its own key, so that repeating the command runs no line
// twice.
func (r *lineRun) submit(text string, number int) (tag uint64, err error) {
	m := r.request(text)
	m.Owner, m.Priority, m.WaitFull, m.Timeout = r.c.asUser, r.flags.priority, true, r.flags.timeout.time.Milliseconds()
	r.flags.postpone(m)
	if r.flags.id != "" {
		m.Id = fmt.Sprintf("%s/%d", r.flags.id, number)
	}
	if r.flags.noWait {
		return r.stream.SendOnly(m)
	}
	return r.stream.Send(m)
}

// print waits for a line's outcome and prints it.
func (r *lineRun) print(line inputLine) error {
	r.lines++
	if line.bad != nil {
		return r.miss(line, nil, messages.Errorf(messages.Invalid, "read stdin", "", "invalid JSON: %v", line.bad).
			WithHint("strings must be quoted; use `jq -R .` to quote plain lines, or `jq -c .` to put multi-line JSON on one line"),
			fmt.Sprint("read stdin: it is not JSON: ", line.bad))
	}
	answer, there := r.answers[line.tag]
	for ; !there; answer, there = r.answers[line.tag] {
		next, err := r.stream.Receive()
		if err != nil {
			return err
		}
		r.answers[next.Tag] = next
	}
	delete(r.answers, line.tag)
	call := answer.Call
	switch {
	case answer.Err != nil:
		return r.miss(line, nil, answer.Err, "")
	case r.flags.noWait && !r.c.structured():
		_, err := fmt.Fprintln(r.c.out, call.Id)
		return err
	case r.flags.noWait:
		return r.c.write(endedDocument(call))
	case !hasEnded(call):
		return r.miss(line, call, notEnded(call), fmt.Sprintf("wait for call %s: it has not ended; it is %s", call.Id, stateAndReason(call)))
	case stateOf(call) != "finished":
		return r.miss(line, call, callFailed{call}, "")
	case r.c.structured():
		return r.c.write(endedDocument(call))
	}
	var text bytes.Buffer
	if err := json.Compact(&text, []byte(call.GetResult())); err != nil {
		return err
	}
	text.WriteByte('\n')
	_, err := r.c.out.Write(text.Bytes())
	return err
}

// miss prints an error instead of a line's result, so that input and output lines correspond.
func (r *lineRun) miss(line inputLine, call *messages.CallInfo, why error, classic string) error {
	reason, _ := sentence(why)
	if r.missed++; r.missed == 1 {
		r.first = fmt.Errorf("line %d: %w", line.number, why)
	}
	if r.missed <= maxReportedLines {
		r.c.notef("line %d: %s", line.number, display.FirstLine(reason))
	}
	if r.c.structured() && call != nil {
		return r.c.write(endedDocument(call))
	}
	reason = firstOf(classic, reason) // scripts may match the message on stdout
	failure := document.Object{{Name: "type", Value: "refused"}, {Name: "message", Value: reason}}
	if call != nil {
		failure = document.Object{{Name: "type", Value: stateOf(call)}, {Name: "message", Value: reason}, {Name: "call", Value: call.Id}}
		if call.Error != nil {
			failure[0].Value, failure[1].Value = call.Error.Type, call.Error.Message
		}
	}
	return document.WriteLine(r.c.out, document.Object{{Name: "error", Value: failure}})
}

// linesFailed is the error of a run in which some lines had no result. The first such line determines the
// exit code.
type linesFailed struct{ *lineRun }

func (f linesFailed) Error() string {
	return fmt.Sprintf("%d of %s failed; first error: %s", f.missed, display.Counted(f.lines, "line"), display.FirstLine(f.first.Error()))
}
func (f linesFailed) Unwrap() error { return f.first }
