package call

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	defaultLineConcurrency = 256 // default number of calls in flight
	maxReportedLines       = 10  // number of failed lines that are reported individually
)

// lineFlags holds the flags for sending one call for each line of stdin.
type lineFlags struct {
	given       bool
	concurrency flagvalue.Uint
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
	case !f.given && f.concurrency.Given:
		return refuse("--concurrency", "this flag requires --json-lines")
	case f.given && changed("follow"):
		return refuse("--follow", "this flag cannot be used with --json-lines")
	case f.given && (changed("data") || changed("argument")):
		return refuse("--json-lines", "this flag reads data from stdin and cannot be used with --data or --argument")
	case !f.concurrency.Given:
		return defaultLineConcurrency, nil
	case f.concurrency.Number < 1 || f.concurrency.Number > client.MaxUnanswered:
		return refuse("--concurrency", fmt.Sprintf("value must be from 1 to %d", client.MaxUnanswered))
	}
	return int(f.concurrency.Number), nil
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
	c       *cli.CLI
	flags   *calls.RunFlags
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
func eachLine(ctx context.Context, c *cli.CLI, socket string, f *calls.RunFlags, limit int, request func(line string) *messages.RunRequest) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	if _, err := net.Get(ctx, messages.Kind_KIND_SOCKET, socket); err != nil {
		return err // report this once instead of for each line
	}
	r := &lineRun{c: c, flags: f, stream: net.Stream(ctx), request: request, answers: map[uint64]client.Answer{},
		tokens: make(chan struct{}, limit), sent: make(chan inputLine, limit)}
	defer r.stream.Close()
	if c.In != nil && cli.IsTerminal(c.In) {
		c.Notef("enter one line of JSON for each call, then press Ctrl-D; %s", linesOfAFile)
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
		return command.WithHint(ctx.Err(), r.interruptHint(socket))
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return err
	case r.broken != nil:
		return r.broken
	case r.missed > 0 && f.ID != "" && errors.As(r.first, new(cli.CallFailed)):
		return command.WithHint(linesFailed{r}, "repeating this --key returns the same failures; after a fix, retry each failed call in the output with: flowcli rerun CALL --wait")
	case r.missed > 0:
		return linesFailed{r}
	case r.lines == 0:
		c.Notef("stdin was empty, so no calls were sent; %s", linesOfAFile)
	}
	return nil
}

const linesOfAFile = "to read a file, use: --json-lines < FILE"

// interruptHint explains what happens to the calls in flight after an interrupt.
func (r *lineRun) interruptHint(socket string) string {
	hint := fmt.Sprintf("calls that were already sent continue: flowcli ls calls -s %s -u lists them, and flowcli call cancel -s %[1]s cancels all of the socket's calls", socket)
	if r.flags.ID != "" {
		return hint + "; repeating the command does not run any line twice"
	}
	return hint + "; repeating the command runs every line again, unless you used --key KEY from the start"
}

func (r *lineRun) send(ctx context.Context) {
	defer close(r.sent)
	if r.c.In == nil {
		return
	}
	// Windows editors and shell redirection write UTF-16, or UTF-8 with a byte order mark.
	lines := bufio.NewScanner(transform.NewReader(cli.Interruptible{Ctx: ctx, From: r.c.In}, unicode.BOMOverride(transform.Nop)))
	lines.Buffer(nil, cli.MaxStdin)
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

// submit sends a call. With --key, each line gets its own key, so that repeating the command runs no line
// twice.
func (r *lineRun) submit(text string, number int) (tag uint64, err error) {
	m := r.request(text)
	m.Owner, m.Priority, m.WaitFull, m.Timeout = r.c.User, r.flags.Priority, true, r.flags.Timeout.Value.Milliseconds()
	r.flags.Apply(m)
	if r.flags.ID != "" {
		m.Id = fmt.Sprintf("%s/%d", r.flags.ID, number)
	}
	if r.flags.NoWait {
		return r.stream.SendOnly(m)
	}
	return r.stream.SendInOrder(m)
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
	case r.flags.NoWait && !r.c.Structured():
		_, err := fmt.Fprintln(r.c.Out, call.Id)
		return err
	case r.flags.NoWait:
		return r.c.WriteDocument(calls.OutcomeDocument(call))
	case !view.HasEnded(call):
		return r.miss(line, call, calls.NotCompleted(call), fmt.Sprintf("wait for call %s: it has not ended; it is %s", call.Id, calls.StateAndReason(call)))
	case view.CallState(call) != "finished":
		return r.miss(line, call, cli.CallFailed{Call: call}, "")
	case r.c.Structured():
		return r.c.WriteDocument(calls.OutcomeDocument(call))
	}
	var text bytes.Buffer
	if err := json.Compact(&text, []byte(call.GetResult())); err != nil {
		return err
	}
	text.WriteByte('\n')
	_, err := r.c.Out.Write(text.Bytes())
	return err
}

// miss prints an error instead of a line's result, so that input and output lines correspond.
func (r *lineRun) miss(line inputLine, call *messages.CallInfo, why error, classic string) error {
	reason, _ := cli.SplitError(why)
	if r.missed++; r.missed == 1 {
		r.first = fmt.Errorf("line %d: %w", line.number, why)
	}
	if r.missed <= maxReportedLines {
		r.c.Notef("line %d: %s", line.number, view.FirstLine(reason))
	}
	if r.c.Structured() && call != nil {
		return r.c.WriteDocument(calls.OutcomeDocument(call))
	}
	reason = cmp.Or(classic, reason) // scripts may match the message on stdout
	failure := document.Object{{Name: "type", Value: "refused"}, {Name: "message", Value: reason}}
	if call != nil {
		failure = document.Object{{Name: "type", Value: view.CallState(call)}, {Name: "message", Value: reason}, {Name: "call", Value: call.Id}}
		if call.Error != nil {
			failure[0].Value, failure[1].Value = call.Error.Type, call.Error.Message
		}
	}
	return document.WriteLine(r.c.Out, document.Object{{Name: "error", Value: failure}})
}

// linesFailed is the error of a run in which some lines had no result. The first such line determines the
// exit code.
type linesFailed struct{ *lineRun }

func (f linesFailed) Error() string {
	return fmt.Sprintf("%d of %s failed; first error: %s", f.missed, view.Counted(f.lines, "line"), view.FirstLine(f.first.Error()))
}
func (f linesFailed) Unwrap() error { return f.first }
