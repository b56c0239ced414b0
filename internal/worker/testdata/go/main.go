// This program has the functions that the tests of package worker run in Go.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"

	"worker/early"
)

const step = flow.Socket[any, any]("app.step")

var secret = os.Getenv("SECRET")

func main() {
	if os.Getenv("CLEANUP") != "" {
		defer func() { time.Sleep(300 * time.Millisecond); fmt.Println("cleaned up") }()
	}
	flow.Main(
		flow.HandleTask("same", func(_ context.Context, v any) (any, error) { return v, nil }),
		flow.HandleTask("says", func(context.Context, flow.None) ([]string, error) { slog.Info("said"); return []string{"é"}, nil }),
		flow.HandleTask("nothing", func(context.Context, flow.None) (any, error) { return nil, nil }),
		flow.HandleTask("secret", func(context.Context, flow.None) (string, error) { return secret, nil }),
		flow.HandleTask("dies", func(context.Context, flow.None) (any, error) {
			slog.Info("last words")
			go panic("in a goroutine")
			select {}
		}),
		flow.HandleTask("folder", func(context.Context, flow.None) (string, error) { return early.Folder, nil }),
		flow.HandleTask("prints", func(ctx context.Context, waits bool) (any, error) {
			if fmt.Println("waits:", waits); waits {
				slog.InfoContext(ctx, "printed")
				<-ctx.Done()
			}
			return nil, nil
		}),
		flow.HandleTask("deadline", func(ctx context.Context, _ flow.None) ([]string, error) {
			deadline, _ := ctx.Deadline()
			return []string{flow.ThisCall(ctx).Socket, flow.ThisCall(ctx).Traceparent, time.Until(deadline).Round(time.Hour).String()}, nil
		}, flow.ContextDeadline()),
		flow.HandleDurable("interpret", interpret),
		flow.HandleDurable("waits", waits),
		flow.HandleDurable("approves", approves),
		flow.HandleTask("evictions", evictions),
		flow.HandleTask("act", act),
	)
}

var deferred, escaped atomic.Int64

// waits tries to survive its eviction, and to send a request during it.
func waits(d *flow.Durable, _ flow.None) (any, error) {
	defer func() { deferred.Add(1); panic("during the eviction") }()
	defer func() { step.Submit(d, "undo"); escaped.Add(1) }()
	func() {
		defer func() { _ = recover() }()
		_ = d.Sleep(time.Hour)
	}()
	return escaped.Add(1), nil
}

// evictions waits until at most so many durable goroutines are left.
func evictions(_ context.Context, left int) ([]int64, error) {
	stacks := make([]byte, 16<<20)
	for strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "(*coroutine).root(") > left {
		time.Sleep(10 * time.Millisecond)
	}
	return []int64{deferred.Load(), escaped.Load()}, nil
}

// interpret runs the programs of randomProgram. A Go function has no concurrent branches, so a
// concurrent step runs its compound members first, while its simple members are open.
func interpret(d *flow.Durable, programs [][]any) (any, error) {
	in := &interpreter{d: d}
	if err := in.run(programs[0]); err != nil || len(programs) == 1 {
		return in.log, err
	}
	return flow.Socket[[][]any, any]("interpret").ContinueAsNew(d, programs[1:])
}

type interpreter struct {
	d   *flow.Durable
	log []string
}

type future interface {
	flow.Waitable
	Cancel(*flow.Durable)
}

func number(v any) int64 {
	n, _ := v.(json.Number).Int64()
	return n
}

func (in *interpreter) history() uint32 { return crc32.ChecksumIEEE(fmt.Append(nil, in.log)) }

func (in *interpreter) after(ms any) flow.Waitable {
	return in.d.After(time.Duration(number(ms)) * time.Millisecond)
}

// note logs an outcome, and passes on only a cancellation.
func (in *interpreter) note(value any, err error) error {
	if in.log = append(in.log, fmt.Sprint(value, err)); errors.Is(err, flow.ErrCancelled) {
		return err
	}
	return nil
}

// start returns the futures of the simple steps, and runs the others.
func (in *interpreter) start(steps []any, withEvents bool) (open []flow.Waitable, err error) {
	for _, s := range steps {
		switch s := s.([]any); {
		case s[0] == "call":
			open = append(open, step.Submit(in.d, []any{s[1], in.history()}))
		case s[0] == "sleep":
			open = append(open, in.after(s[1]))
		case s[0] == "event" && withEvents:
			open = append(open, flow.Event[any](s[1].(string)).Next(in.d), in.after(s[2]))
		default:
			if err := in.run(s); err != nil {
				return nil, err
			}
		}
	}
	return open, nil
}

func (in *interpreter) race(steps ...any) error {
	open, err := in.start(steps, true)
	if len(open) == 0 {
		return err
	}
	first, err := in.d.First(open...)
	if err := in.note(first, err); err != nil {
		return err
	}
	for _, f := range open {
		f.(future).Cancel(in.d)
	}
	if f, ok := open[first].(flow.Future[any]); ok {
		return in.note(f.Wait(in.d))
	}
	return nil
}

func (in *interpreter) run(program []any) (err error) {
	in.d.Logger().Info(program[0].(string))
	switch args := program[1:]; program[0] {
	case "fire":
		for range number(args[0]) {
			step.Submit(in.d, in.history())
		}
	case "random":
		return in.note([]any{in.d.Now(), in.d.Rand().Float64()}, nil)
	case "seq":
		for i := 0; i < len(args) && err == nil; i++ {
			err = in.run(args[i].([]any))
		}
	case "all":
		open, err := in.start(args, false)
		return errors.Join(err, in.note(nil, in.d.All(open...)))
	case "race":
		return in.race(args...)
	case "timeout":
		return in.race([]any{"sleep", args[0]}, args[1])
	case "guard":
		defer func() { err = errors.Join(err, in.run(args[1].([]any))) }()
		return in.run(args[0].([]any))
	default:
		return in.race(program)
	}
	return err
}
