package tables

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// interval is a row of the table metric.
type interval struct {
	socket *messages.Object
	*metric.Row
}

func (r *reading) metric() *Table {
	return &Table{Name: "metric", About: "the calls of one socket in one minute, or in a longer interval for older data", Columns: []Column{
		column("socket", "text", "name of the socket", func(i interval) any { return i.socket.Name }, Equal),
		column("at", "time", "start of the interval", func(i interval) any { return moment(i.Start) }, AtLeast, AtMost),
		column("seconds", "integer", "length of the interval", func(i interval) any { return i.Length / metric.Second }),
		column("succeeded", "integer", "calls that finished with a result", func(i interval) any { return i.Succeeded }),
		column("failed", "integer", "calls that failed", func(i interval) any { return i.Failed }),
		column("cancelled", "integer", "calls that were cancelled", func(i interval) any { return i.Cancelled }),
		column("expired", "integer", "calls that expired before they started", func(i interval) any { return i.Expired }),
		column("retried", "integer", "attempts that failed or were lost, and were retried", func(i interval) any { return i.Retried }),
		column("duration", "json", "histogram of call durations in seconds, as in quantile(duration, 0.95)", func(i interval) any { return histogramText(&i.Duration) }),
		column("queue_time", "json", "histogram of the seconds that calls waited to start, as in quantile(queue_time, 0.5)", func(i interval) any { return histogramText(&i.QueueTime) }),
	}, open: r.openMetrics, rowID: func(row any) (int64, error) {
		return hashID(row.(interval).socket.Id + strconv.FormatInt(row.(interval).Start, 10)), nil
	}}
}

func (r *reading) openMetrics(ctx context.Context, q *Query) (Rows, error) {
	sockets, err := r.metricSockets(ctx, q)
	if err != nil {
		return nil, err
	}
	var since, until int64
	for _, c := range q.Conditions {
		if c.Column != "at" {
			continue
		}
		switch at, err := timeBound(c); {
		case err != nil:
			return nil, err
		case c.Is == AtLeast:
			since = max(since, at)
		case until == 0 || at < until:
			until = at
		}
	}
	read := r.Metrics.StoredRows(since, until)
	var socket *messages.Object
	var rows []*metric.Row
	return func() (any, error) {
		for len(rows) == 0 {
			if len(sockets) == 0 {
				return nil, nil
			}
			socket, sockets = sockets[0], sockets[1:]
			if rows, err = read(ctx, socket); err != nil {
				return nil, err
			}
			if err := r.count(len(rows), "rows of metrics"); err != nil {
				return nil, err
			}
		}
		next := interval{socket, rows[0]}
		rows = rows[1:]
		return next, nil
	}, nil
}

// metricSockets returns the sockets that match a query and whose calls the caller may see.
func (r *reading) metricSockets(ctx context.Context, q *Query) ([]*messages.Object, error) {
	known, err := r.kind(ctx, kindSocket)
	if err != nil {
		return nil, err
	}
	sockets := known.all
	if name, ok := q.text("socket"); ok {
		sockets = known.byName[name]
	}
	sight, err := r.Guard.Sight(ctx)
	if err != nil || sight == nil {
		return sockets, err
	}
	visible := map[string]bool{}
	for _, id := range sight.Sockets {
		visible[id] = true
	}
	return slices.DeleteFunc(slices.Clone(sockets), func(o *messages.Object) bool { return !visible[o.Id] }), nil
}

// histogramValue is a histogram in a column. The times are in seconds.
type histogramValue struct {
	Count   uint64  `json:"count"`
	Sum     float64 `json:"sum"`
	Max     float64 `json:"max"`
	Encoded []byte  `json:"encoded"` // for quantile
}

// histogramText returns a histogram as JSON, or "" if it is empty.
func histogramText(h *metric.Histogram) string {
	if h.Count == 0 {
		return ""
	}
	text, _ := json.Marshal(histogramValue{h.Count, float64(h.Sum) / 1e6, float64(h.Max) / 1e6, h.Append(nil)}) // finite numbers always encode
	return string(text)
}

// Quantile implements the SQL aggregate quantile(histogram, q). Its zero value has no input yet.
type Quantile struct {
	sum metric.Histogram
}

// Add adds the value of a histogram column.
func (q *Quantile) Add(text []byte) error {
	var value histogramValue
	if json.Unmarshal(text, &value) == nil {
		if h, err := metric.DecodeHistogram(value.Encoded); err == nil {
			q.sum.Add(&h)
			return nil
		}
	}
	return errors.New("the first argument of quantile must be the column duration or queue_time from the table \"metric\"")
}

// Seconds returns the quantile for a fraction between 0 and 1. It returns false if nothing was measured.
func (q *Quantile) Seconds(fraction float64) (float64, bool) {
	return float64(q.sum.Quantile(fraction)) / 1e6, q.sum.Count > 0
}
