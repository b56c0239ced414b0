package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// maxCompactedRows limits the rows of metrics that one Tick visits.
const maxCompactedRows = 1024

// RecordStart records the queue time of a call that is getting its first lease.
func (ctx *Context) RecordStart(k *socket.Socket, c *messages.Call) {
	own, total := ctx.openRows(k, c)
	if own != nil {
		own.QueueTime.Observe(ctx.Now - metric.Due(c))
	}
	if total != nil {
		total.QueueTime.Observe(ctx.Now - metric.Due(c))
	}
}

// RecordRetry counts an attempt that failed or was lost, and that will be repeated.
func (ctx *Context) RecordRetry(k *socket.Socket, c *messages.Call) {
	own, total := ctx.openRows(k, c)
	if own != nil {
		own.Retried++
		ctx.recordStep(k, c, func(row *metric.Row) { row.Retried++ })
	}
	if total != nil {
		total.Retried++
	}
}

// RecordEnd counts a call that has just completed.
func (ctx *Context) RecordEnd(k *socket.Socket, c *messages.Call) {
	own, total := ctx.openRows(k, c)
	if own == nil {
		return
	}
	own.Count(c)
	ctx.recordStep(k, c, func(row *metric.Row) { row.Count(c) })
	if c.State != messages.CallState_CANCELLED {
		k.Metrics.LastFailed = c.State != messages.CallState_FINISHED
	}
	switch {
	case total == nil:
	case metric.IncludesWaiting(c): // a sleep of a day would distort the percentiles of all functions
		total.CountState(c.State)
	default:
		total.Count(c)
	}
}

// recordStep updates the current row for a step's name. It does nothing for other calls.
func (ctx *Context) recordStep(k *socket.Socket, c *messages.Call, update func(*metric.Row)) {
	if c.Kind.IsStep() && ctx.Partition.Level >= messages.LevelStepMetrics {
		recordNamed(ctx, k, c.Step.GetClosure().GetName(), update)
	}
}

// recordNamed updates the current row of one of a socket's series of steps or child calls.
func recordNamed(ctx *Context, k *socket.Socket, name string, update func(*metric.Row)) {
	step := ctx.openStep(k, name)
	update(ctx.openRow(step.Series, &step.Head))
}

// openStep returns the series that counts a name. It is saved at the end of the entry, or earlier.
func (ctx *Context) openStep(k *socket.Socket, name string) *metric.Step {
	for _, step := range ctx.unsavedSteps {
		if step.Socket == k.Number && step.Name == name {
			return step
		}
	}
	step := metric.LoadStep(ctx.Tx, k.Number, name)
	if step == nil || len(ctx.unsavedSteps) == few {
		ctx.saveSteps()
	}
	if step == nil {
		var dropped bool
		if step, dropped = metric.OpenStep(ctx.Tx, k.Number, name, ctx.Now); dropped && ctx.Partition.Metrics.Bytes > 0 {
			ctx.scheduleCompaction(ctx.Now)
		}
	}
	ctx.unsavedSteps = append(ctx.unsavedSteps, step)
	return step
}

// saveSteps writes the changed series of steps. It must precede a scan of them.
func (ctx *Context) saveSteps() {
	for _, step := range ctx.unsavedSteps {
		step.Save(ctx.Tx)
	}
	ctx.unsavedSteps = ctx.unsavedSteps[:0]
}

// openRows returns the current rows of a socket and of the partition's total. A row is nil if the
// call is not recorded in it.
func (ctx *Context) openRows(k *socket.Socket, c *messages.Call) (own, total *metric.Row) {
	if ctx.Partition.Level < messages.LevelMetrics || ctx.IsDraft(c) || k.Stage == socket.Queue || k.Stage == socket.Workflow || k.Stage == socket.Asks || k.Stage == socket.Answers || k.Stage == socket.Batches || messages.IsEvaluator(k.ID) {
		return nil, nil
	}
	own = ctx.openRow(k.Number, &k.Metrics)
	if !ctx.Processor(k.Config.Processor).SavesWorkflows() {
		total = ctx.openRow(metric.Total, &ctx.Partition.Metrics.Total)
	}
	return own, total
}

func (ctx *Context) openRow(series uint32, h *metric.Head) *metric.Row {
	if ctx.Now >= h.Open.End() {
		ctx.scheduleCompaction(ctx.Partition.Metrics.Roll(ctx.Tx, series, h, ctx.Now))
	}
	return &h.Open
}

// DropMetrics discards the metrics of a removed socket. The next compaction deletes its closed rows.
func (ctx *Context) DropMetrics(k *socket.Socket) {
	if k.Metrics.Started() && ctx.Partition.Metrics.Bytes > 0 {
		ctx.scheduleCompaction(ctx.Now)
	}
	k.Metrics = metric.Head{}
	ctx.saveSteps()
	for _, step := range metric.Steps(ctx.Tx, k.Number) {
		step.Drop(ctx.Tx)
	}
}

// scheduleCompaction schedules a compaction for the first full hour that is neither
// before due nor in the past. It does nothing if due is 0.
func (ctx *Context) scheduleCompaction(due int64) {
	store := &ctx.Partition.Metrics
	at := metric.Ceil(max(due, ctx.Now+1), metric.Hour)
	if due == 0 || store.CompactAt != 0 && store.CompactAt <= at {
		return
	}
	if store.CompactAt != 0 {
		timer.Drop(ctx.Tx, timer.Timer{At: store.CompactAt, Kind: timer.CompactMetrics})
	}
	store.CompactAt = at
	ctx.SetTimer(timer.Timer{At: at, Kind: timer.CompactMetrics})
}

// CompactMetrics starts or continues a compaction, and returns the work that it used of a Tick.
func (ctx *Context) CompactMetrics(t timer.Timer) int {
	store := &ctx.Partition.Metrics
	pass := metric.Compaction{Pressure: store.Pressure()}
	if t.Target == "" {
		store.CompactAt = 0
	} else {
		pass = metric.Compaction{Pressure: int(t.Target[0]), From: []byte(t.Target[1:])}
	}
	removed := func(series uint32) bool {
		if metric.IsStep(series) {
			return !metric.HasStep(ctx.Tx, series)
		}
		return series != metric.Total && socket.IsRemoved(ctx.Tx, series)
	}
	if !store.Compact(ctx.Tx, &pass, ctx.Now, ctx.Cap(maxCompactedRows), removed) {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.CompactMetrics, Target: string(append([]byte{byte(pass.Pressure)}, pass.From...))})
	}
	ctx.scheduleCompaction(pass.Due)
	return ctx.MaxWork()
}
