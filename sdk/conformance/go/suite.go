// The functions of the conformance suite. The other languages' projects have the same ones.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type none = flow.None

const (
	day = 24 * time.Hour

	echoSocket    = flow.Socket[any, any]("go.echo")
	reserveSocket = flow.Socket[reservation, none]("go.reserve")
	roundsSocket  = flow.Socket[[]any, []any]("go.rounds")
	resetMethod   = flow.Method[none, none]("go.Counter.reset")

	approved, proceed flow.Event[any] = "approved", "go"
	add, closed       flow.Event[any] = "add", "close"

	errPayment = flow.ErrorType("PaymentError")
)

var errDeclined = &flow.RemoteError{Type: "Declined", Bases: []flow.ErrorType{errPayment},
	Attributes: map[string]any{"code": "no_funds"}, Cause: &flow.RemoteError{Type: errPayment}}

func task[In, Out any](name string, f func(context.Context, In) (Out, error), options ...flow.Option) flow.Handler {
	return flow.HandleTask(flow.Socket[In, Out]("go."+name), f, options...)
}

func durable[In, Out any](name string, f func(*flow.Durable, In) (Out, error), options ...flow.Option) flow.Handler {
	return flow.HandleDurable(flow.Socket[In, Out]("go."+name), f, options...)
}

func method[S, In, Out any](name string, f func(*S, *flow.Tx, In) (Out, error), options ...flow.Option) flow.Handler {
	return flow.HandleMethod(flow.Method[In, Out]("go."+name), f, options...)
}

func main() {
	text, err := os.ReadFile("release.txt")
	if err != nil {
		log.Fatal(err)
	}
	handlers := []flow.Handler{
		task("echo", echo), durable("relay", relay), task("fail", fail), durable("inspect_error", inspectError), durable("due_year", dueYear),
		task("decline", decline, flow.Retries(2), flow.RetryDelay(time.Hour), flow.NoRetry(errPayment)),
		task("flaky", flaky, flow.Retries(2), flow.RetryDelay(time.Hour)),
		durable("checkout", release(text).checkout), task("count_up", countUp), durable("unrepeatable", unrepeatable), durable("mutate", mutate),
		method("Counter.add", (*counter).add), method("Counter.read", (*counter).read, flow.ReadOnly()),
		method("Counter.reset_later", (*counter).resetLater), flow.HandleMethod(resetMethod, (*counter).reset),
		flow.HandleDurableMethod("go.Counter.add_approved", (*counter).addApproved),
		method("Board.record", (*board).record), method("Board.top", (*board).top, flow.ReadOnly()), method("Board.clear", (*board).clear),
		durable("approval", approval), durable("basket", basket), durable("fill", fill), durable("rounds", rounds),
		durable("lost_race", lostRace), durable("awaited_together", awaitedTogether), durable("double_amount", doubleAmount),
		durable("reserve", reserve), durable("order", order), durable("remind_twice", remindTwice), durable("return_early", returnEarly),
		durable("screen", release(text).screen), durable("patch_in_step", patchInStep),
		durable("stubborn", stubborn), durable("overdue", overdue),
		task("meet", meet), durable("meet_in_step", meetInStep), method("Counter.meet", (*counter).meet),
	}
	flow.Main(slices.Concat(handlers, release(text).outageHandlers(), tagHandlers(), release(text).topicHandlers(), readHandlers(), release(text).matchHandlers(), release(text).costHandlers(), release(text).batchHandlers())...)
}

func write(log, line string) error {
	file, err := os.OpenFile(log, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, line)
	return errors.Join(err, file.Close())
}

func note(d *flow.Durable, log, line string) error {
	return d.All(flow.Step(d, "note", func(_ context.Context, line string) (none, error) { return none{}, write(log, line) }, line))
}

// typeOf returns an error's type without its module.
func typeOf(err error) string {
	var t flow.ErrorType
	errors.As(err, &t)
	return string(t[strings.LastIndexByte(string(t), '.')+1:])
}

// refusal returns "refused" if the SDK has refused an option or a tag, and any other error as it is.
func refusal(err error) (any, error) {
	if (errors.Is(err, flow.ErrInvalid) || errors.Is(err, flow.ErrBadResult)) && !errors.As(err, new(*flow.RemoteError)) {
		return "refused", nil
	}
	return nil, err
}

// Values and errors

type forward struct {
	To    flow.Socket[any, any] `json:"to"`
	Value any                   `json:"value"`
}

func echo(_ context.Context, v any) (any, error) { return v, nil }

func relay(d *flow.Durable, f forward) (any, error) { return f.To.Call(d, f.Value) }

func decline(_ context.Context, log string) (any, error) {
	return nil, errors.Join(write(log, "tried"), errDeclined)
}

func flaky(ctx context.Context, log string) (any, error) {
	return nil, errors.Join(write(log, fmt.Sprint("try ", flow.ThisCall(ctx).Retries)), errors.New("busy"))
}

func fail(context.Context, any) (any, error) { return nil, errors.New("broken") }

func inspectError(d *flow.Durable, f forward) (any, error) {
	var remote *flow.RemoteError
	if _, err := relay(d, f); !errors.As(err, &remote) || !errors.Is(err, errPayment) {
		return nil, err
	}
	return map[string]any{"type": typeOf(remote), "code": remote.Attributes["code"], "cause": typeOf(remote.Cause)}, nil
}

// dueYear ignores whether the step declares its type, because every step in Go does.
func dueYear(d *flow.Durable, _ bool) (int, error) {
	due, err := flow.Step(d, "due", func(_ context.Context, text string) (time.Time, error) { return time.Parse(time.DateOnly, text) }, "2001-02-03").Wait(d)
	return due.Year(), err
}

// Recovery

type release string

func (r release) checkout(d *flow.Durable, log string) (release, error) {
	return r, errors.Join(note(d, log, "charged"), d.All(flow.Event[none]("ship").Next(d)), note(d, log, "shipped"))
}

func (r release) screen(d *flow.Durable, log string) ([]bool, error) {
	screens := func() bool { return r == "patched" && d.Patched("fraud-check") || r == "removed" }
	err := d.All(flow.Event[none]("paid").Next(d))
	first := screens()
	if first {
		err = errors.Join(err, note(d, log, "screened"))
	}
	err = errors.Join(err, d.All(flow.Event[none]("ship").Next(d)), note(d, log, "shipped"))
	return []bool{first, screens()}, err
}

func patchInStep(d *flow.Durable, _ none) (bool, error) {
	return flow.Step(d, "decide", func(context.Context, none) (bool, error) { return d.Patched("fraud-check"), nil }, none{}).Wait(d)
}

func countUp(ctx context.Context, limit int) (_ int, err error) {
	for i := 0; i < limit && err == nil; i++ {
		err = flow.ThisCall(ctx).Emit(i)
	}
	return limit, err
}

func unrepeatable(d *flow.Durable, _ none) (any, error) {
	return nil, d.All(echoSocket.Submit(d, rand.Text()), proceed.Next(d))
}

func mutate(d *flow.Durable, values []any) (any, error) {
	echoed, err := echoSocket.Call(d, append(values, 2))
	if err != nil {
		return nil, err
	}
	last, err := proceed.Next(d).Wait(d)
	if err != nil {
		return nil, err
	}
	return echoSocket.Call(d, append(echoed.([]any), last))
}

// State

type counter struct {
	Total int `json:"total"`
}

func (c *counter) add(_ *flow.Tx, amount int) (int, error) {
	if c.Total += amount; c.Total < 0 {
		return 0, errDeclined
	}
	return c.Total, nil
}

func (c *counter) read(*flow.Tx, none) (int, error) { return c.Total, nil }

func (c *counter) resetLater(tx *flow.Tx, _ none) (none, error) {
	tx.Remind(resetMethod, day)
	return none{}, nil
}

func (c *counter) reset(*flow.Tx, none) (none, error) {
	c.Total = 0
	return none{}, nil
}

func (c *counter) addApproved(d *flow.Durable, amount int) (int, error) {
	c.Total += amount
	return c.Total, d.All(approved.Next(d))
}

type board struct{}

type entry struct {
	Score  int    `json:"score"`
	Player string `json:"player"`
}

const scores, ranking = flow.StoredMap[string, int]("scores"), flow.StoredMap[entry, bool]("ranking")

func (b *board) record(tx *flow.Tx, e entry) ([]string, error) {
	if old, ok, err := scores.Get(tx, e.Player); err != nil {
		return nil, err
	} else if ok {
		ranking.Delete(tx, entry{old, e.Player})
	}
	scores.Set(tx, e.Player, e.Score)
	ranking.Set(tx, e, true)
	if tx.Notify(e.Player); e.Score < 0 {
		return nil, errDeclined
	}
	return b.top(tx, none{})
}

func (*board) top(tx *flow.Tx, _ none) (players []string, _ error) {
	for e, err := range ranking.Range(tx, flow.Range[entry]{Reverse: true, Limit: 2}) {
		if err != nil {
			return nil, err
		}
		players = append(players, e.Key.Player)
	}
	return players, nil
}

func (*board) clear(tx *flow.Tx, _ none) (none, error) {
	tx.DeleteState()
	return none{}, nil
}

// Events

func approval(d *flow.Durable, _ none) (any, error) {
	answer, err := approved.Wait(d, 3*day)
	if err != nil {
		return typeOf(err), nil
	}
	return answer, nil
}

func basket(d *flow.Durable, _ none) ([]any, error) {
	for items, end := []any{}, d.After(day); ; {
		next := add.Next(d)
		if i, _ := d.First(next, closed.Next(d), end); i != 0 { // also after a cancellation
			return items, nil
		}
		item, err := next.Wait(d)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
}

func fill(d *flow.Durable, basket flow.CallID) (any, error) {
	for n := range 3 {
		add.Submit(d, basket, n+1)
	}
	closed.Submit(d, basket, nil)
	add.Submit(d, basket, 4)
	return nil, nil
}

func rounds(d *flow.Durable, seen []any) ([]any, error) {
	sides := []flow.Future[any]{flow.Event[any]("left").Next(d), flow.Event[any]("right").Next(d)}
	i, err := d.First(sides[0], sides[1])
	if err != nil {
		return nil, err
	}
	value, err := sides[i].Wait(d)
	if value == nil {
		return seen, err
	}
	return roundsSocket.ContinueAsNew(d, append(seen, value))
}

func lostRace(d *flow.Durable, _ none) (any, error) {
	if i, err := d.First(proceed.Next(d), d.After(time.Hour)); i != 1 {
		return nil, err
	}
	return proceed.Next(d).Wait(d)
}

func awaitedTogether(d *flow.Durable, _ none) ([]any, error) {
	older := proceed.Next(d)
	if i, err := d.First(older, d.After(time.Hour)); i != 1 {
		return nil, err
	}
	return flow.Results(d, []flow.Future[any]{older, proceed.Next(d)})
}

func doubleAmount(d *flow.Durable, _ none) (int, error) {
	amount, err := flow.Ask[int, int]("amount").Wait(d, day)
	amount.Reply(d, 2*amount.Value)
	return 2 * amount.Value, err
}

// Cancellation

type reservation struct {
	Log   string
	Hours int
}

func reserve(d *flow.Durable, r reservation) (_ none, err error) {
	d.Shield(func() {
		err = errors.Join(d.Sleep(time.Duration(r.Hours)*time.Hour), note(d, r.Log, fmt.Sprint("reserved ", r.Hours)))
	})
	return none{}, err
}

type reservations struct {
	Log   string `json:"log"`
	Hours []int  `json:"hours"`
}

func order(d *flow.Durable, r reservations) (_ any, err error) {
	defer func() {
		if errors.Is(err, flow.ErrCancelled) {
			err = errors.Join(err, note(d, r.Log, "released"))
		}
	}()
	var children []flow.Future[none]
	for _, hours := range r.Hours {
		children = append(children, reserveSocket.Submit(d, reservation{r.Log, hours}))
	}
	_, err = flow.Results(d, children)
	return nil, err
}

func remindTwice(d *flow.Durable, _ none) (any, error) {
	answer := approved.Next(d)
	for range 2 {
		if i, err := d.First(answer, d.After(time.Hour)); err != nil {
			return nil, err
		} else if i == 0 {
			return answer.Wait(d)
		}
	}
	return "expired", nil
}

func returnEarly(d *flow.Durable, log string) (_ string, err error) {
	defer d.Shield(func() {
		answer, refusal := approved.Next(d).Wait(d)
		err = errors.Join(refusal, note(d, log, fmt.Sprint(answer)))
	})
	return "returned", nil
}

// lock reports whether other code holds a lock. The first caller takes it until its process exits.
func lock(_ context.Context, log string) (string, error) {
	file, err := os.Open(log)
	if err != nil {
		return "", err
	}
	defer file.Close()
	if syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return "overlaps", nil
	}
	if n, _ := file.Read(make([]byte, 1)); n == 0 {
		err = write(log, "holding")
		time.Sleep(time.Hour)
	}
	return "alone", err
}

func stubborn(d *flow.Durable, log string) (string, error) {
	if _, err := flow.Step(d, "hold", lock, log).Wait(d); !errors.Is(err, flow.ErrCancelled) {
		return "", err
	}
	return flow.Step(d, "compensate", lock, log).Wait(d)
}

func overdue(d *flow.Durable, log string) (string, error) {
	return flow.Step(d, "hold", lock, log, flow.TimeLimit(500*time.Millisecond), flow.Retries(10), flow.RetryDelay(time.Millisecond)).Wait(d)
}

// Concurrency

// meet waits until nine calls are running.
func meet(_ context.Context, log string) (int, error) {
	if err := write(log, "here"); err != nil {
		return 0, err
	}
	for ; ; time.Sleep(10 * time.Millisecond) {
		text, err := os.ReadFile(log)
		if count := strings.Count(string(text), "\n"); count >= 9 || err != nil {
			return count, err
		}
	}
}

func meetInStep(d *flow.Durable, log string) (int, error) {
	return flow.Step(d, "meet", meet, log).Wait(d)
}

func (*counter) meet(_ *flow.Tx, log string) (int, error) { return meet(context.Background(), log) }
