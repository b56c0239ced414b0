package metrics

import (
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
)

// ofSinks reports the progress of each sink on a partition that this node leads.
func (f *nodeFigures) ofSinks(to scrape, group string, r *replica.Replica) {
	for _, o := range f.node.Model.Sinks() {
		var behind, missed int64
		failing := false
		_ = r.View(func(view kv.View, _ uint64) error { // an unreadable replica reports zeros
			for _, p := range sinks.List(view, o.Id) {
				behind, missed, failing = behind+p.Behind, missed+p.Missed, failing || p.Failing != 0
			}
			return nil
		})
		to.put(f.sinkBehind, float64(behind), group, o.Name)
		to.put(f.sinkMissed, float64(missed), group, o.Name)
		to.flag(f.sinkFailing, failing, group, o.Name)
	}
}

// ofSources reports the sources of a partition that this node leads.
func (f *nodeFigures) ofSources(to scrape, r *replica.Replica) {
	_ = r.View(func(view kv.View, _ uint64) error { // an unreadable replica reports nothing
		for _, s := range r.Sources.Statuses(view) {
			if s.Report.Lag != nil {
				to.put(f.sourceLag, float64(*s.Report.Lag), s.Name)
			}
			to.flag(f.sourceFailing, s.Stuck, s.Name)
			c := s.Report.Counts
			for outcome, n := range map[string]int64{"call": c.Calls, "dead_letter": c.DeadLetters, "duplicate": c.Duplicates, "possible_duplicate": c.PossibleDuplicates, "missed": c.Missed} {
				to.put(f.sourceMessages, float64(n), s.Name, outcome)
			}
		}
		return nil
	})
}
