package features

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	growth     = 10 // the ratio of the two sizes
	inFlight   = 64
	noteBytes  = 150
	trialLimit = 2 * time.Minute
)

// A cost is the CPU time of each party, and the elapsed time.
type cost struct{ client, node, workers, elapsed time.Duration }

func (c cost) total() time.Duration { return c.client + c.node + c.workers }

func (c cost) minus(d cost) cost {
	return cost{c.client - d.client, c.node - d.node, c.workers - d.workers, c.elapsed - d.elapsed}
}

// bench is a node with the functions in three languages, and a client in each.
type bench struct {
	*harness.Network
	options  harness.Options
	programs map[string]*program // by language
	http     *http.Client
	token    string
	cliStart cost // of a command that sends one small request
	trials   int
}

type order struct {
	ID       string  `json:"id"`
	Customer string  `json:"customer"`
	Total    float64 `json:"total"`
	Note     string  `json:"note"`
}

// A trial is one run of a job, with orders of a new customer.
type trial struct {
	*bench
	ctx      context.Context
	language string // of the functions and the SDK
	customer string
	orders   []order
	dir      string
	commands cost // the CPU time of flowcli, and the time that it took to start
}

// Costs prints the table. It runs only on request.
func Costs(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	name := func(f feature, via int) string { return "features: " + f.name + ", " + interfaceNames[via] }
	var rows []feature
	for _, f := range table() {
		for via := range f.jobs {
			if !o.Requests(name(f, via)) {
				f.jobs[via] = nil
			}
		}
		if slices.ContainsFunc(f.jobs[:], func(j job) bool { return j != nil }) {
			rows = append(rows, f)
		}
	}
	if rows == nil {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "features"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	b := &bench{Network: w, options: o, programs: map[string]*program{}, http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 2 * inFlight}}}
	defer b.stopPrograms()
	if err := b.prepare(ctx, r); err != nil {
		return err
	}
	text := "| CPU ms, small / ten times | Small size | " + strings.Join(interfaceNames[:], " | ") + " |\n|---|---" + strings.Repeat("|--:", interfaces) + "|\n"
	var failures error
	for _, f := range rows {
		text += fmt.Sprintf("| %s | %d %s |", f.name, f.small, f.unit)
		for via, job := range f.jobs {
			if job != nil {
				cell, err := b.cell(ctx, f, via, name(f, via), r)
				if err != nil {
					cell, failures = "failed", errors.Join(failures, fmt.Errorf("%s: %w", name(f, via), err))
				}
				text += " " + cell
			}
			text += " |"
		}
		text += "\n"
	}
	fmt.Println(text)
	return failures
}

// cell measures both sizes after a warm-up, and reports each party's share. It takes the median round,
// because one garbage collection or compaction of the node can cost more than a whole job.
func (b *bench) cell(ctx context.Context, f feature, via int, name string, r *report.Report) (_ string, err error) {
	if _, err := b.measure(ctx, f, via, f.small, name); err != nil {
		return "", err
	}
	var totals []any
	for _, n := range []int{f.small, growth * f.small} {
		rounds := make([]cost, b.options.Rounds)
		for i := range rounds {
			if rounds[i], err = b.measure(ctx, f, via, n, fmt.Sprint(name, " ", n)); err != nil {
				return "", err
			}
		}
		slices.SortFunc(rounds, func(c, d cost) int { return cmp.Compare(c.total(), d.total()) })
		c := rounds[len(rounds)/2]
		each := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(n) }
		r.Add(1, report.Figure{What: name, InFlight: n, Done: int64(n), PerSec: float64(n) / c.elapsed.Seconds(), Max: 1000 * c.elapsed.Seconds(),
			CPU: each(c.node), Workers: each(c.workers), Own: each(c.client)})
		totals = append(totals, c.total().Milliseconds())
	}
	return fmt.Sprintf("%d / %d", totals...), nil
}

func (b *bench) measure(ctx context.Context, f feature, via, n int, name string) (cost, error) {
	ctx, cancel := context.WithTimeout(ctx, trialLimit)
	defer cancel()
	t, err := b.newTrial(ctx, via, n)
	if err != nil {
		return cost{}, err
	}
	defer os.RemoveAll(t.dir)
	if err := t.run(f.before...); err != nil {
		return cost{}, err
	}
	measured := []job{f.jobs[via]}
	if f.drains {
		measured = append(measured, drain)
	}
	profiled := func() error { return nil }
	if n > f.small {
		profiled = b.Profiles.Take(ctx, name, b.options.Each)
	}
	before := t.used()
	own, start := harness.OwnCPU(), time.Now()
	err = t.run(measured...)
	own, elapsed := harness.OwnCPU()-own, time.Since(start)
	c := t.used().minus(before)
	c.client, c.elapsed = c.client+own, c.elapsed+elapsed
	if err := errors.Join(err, profiled(), t.run(f.after...)); err != nil {
		return c, err
	}
	dead, err := b.Clients[0].ListDead(ctx, &messages.ListDeadRequest{Rows: 1})
	if len(dead.GetLetters()) > 0 {
		err = fmt.Errorf("a call failed: %v", dead.Letters[0])
	}
	return c, err
}

func (b *bench) newTrial(ctx context.Context, via, n int) (t *trial, err error) {
	b.trials++
	t = &trial{bench: b, ctx: ctx, language: "go", customer: fmt.Sprint("customer", b.trials)}
	if via == viaPython || via == viaTypeScript {
		t.language = strings.ToLower(interfaceNames[via])
	}
	for i := range n {
		t.orders = append(t.orders, order{fmt.Sprintf("%s-%d", t.customer, i), t.customer, float64(i%997) + 0.99, strings.Trim(harness.UniquePayload(noteBytes), `" `)})
	}
	if b.programs[t.language] == nil {
		if err := t.startProgram(); err != nil {
			return nil, err
		}
	}
	t.dir = filepath.Join(b.Dir, t.customer)
	if err := t.write("orders.json", encode(t.orders)); err != nil {
		return nil, err
	}
	return t, t.run(sdk("load " + t.path("orders.json")))
}

// used returns the costs of the other processes so far. It subtracts the starts of flowcli.
func (t *trial) used() cost {
	node := t.CPUTime()
	workers := harness.TreeCPU(t.Nodes[0].PID()) - node
	client := harness.TreeCPU(t.programs[t.language].Process.Pid) + t.commands.client
	return cost{client, node, workers, -t.commands.elapsed}
}

// run runs jobs in order, and checks their outcomes.
func (t *trial) run(jobs ...job) error {
	for _, job := range jobs {
		if n, err := job(t); err != nil {
			return err
		} else if n != len(t.orders) {
			return fmt.Errorf("%d of %d outcomes are correct", n, len(t.orders))
		}
	}
	return nil
}

// drain waits until all calls have completed.
func drain(t *trial) (int, error) {
	for {
		page, err := t.Clients[0].ListCalls(t.ctx, &messages.ListCallsRequest{Unfinished: true, Rows: 1, NoTotal: true})
		if err != nil || len(page.Calls) == 0 {
			return len(t.orders), err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (t *trial) tag() string { return "customer=" + t.customer }

func (t *trial) path(name string) string { return filepath.Join(t.dir, name) }

func (t *trial) write(name, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(t.path(name)), 0o755), os.WriteFile(t.path(name), []byte(text), 0o644))
}

// encode returns the JSON of a value that consists of strings and numbers.
func encode(v any) string {
	text, _ := json.Marshal(v) // such a value is valid
	return string(text)
}

// ids counts the orders' IDs in a text.
func (t *trial) ids(text string, err error) (int, error) {
	return strings.Count(text, t.customer+"-"), err
}
