package scenario

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// explanations recognize the entries of shard.Differences that twins can show, by their names.
var explanations = map[string]func(*mismatch) bool{
	"order":        (*mismatch).isOrder,
	"placeholders": func(m *mismatch) bool { return m.hasAny(`^gate .*\w!\w`) && m.twin.hasOpenCallsInTwoShards() },
	"retention":    func(m *mismatch) bool { return m.hasOnly(`: deleted$|: received by \d+$`) },
	"keys": func(m *mismatch) bool {
		return m.twin.twin.reusedKey && matches(m.missing, `^refused: |already accepted`)
	},
	"delayed calls": (*mismatch).isOrderOfDelayedCall,
	"batches":       func(m *mismatch) bool { return matches(m.extra, `^refused: .*cannot form a batch`) },
	"filling": func(m *mismatch) bool {
		return m.hasAny(`/batches#|its batch has`) && (m.twin.hasSpreadBatches() || m.twin.hasRetryWithoutItsKey())
	},
	"moving batches": func(m *mismatch) bool {
		return m.hasAny(`/batches#|its batch has`) && (m.twin.hasMemberBehindItsKey() || m.twin.hasEarlyBatchAtFormerOwner())
	},
	"settings": func(m *mismatch) bool {
		return matches(m.extra, `^refused: .*(each shard needs a slot|both shards and a rate limit)`)
	},
	"overdrawn": func(m *mismatch) bool {
		return m.got.running > m.want.running && m.hasOnly(`running, |queued, behind other calls`) && m.twin.hasOverdrawnShard()
	},
	"escapes":   func(m *mismatch) bool { return m.twin.hasEscapedCalls() },
	"reminders": func(m *mismatch) bool { return matches(m.extra, `: cancelled`) && m.twin.hasMovedReminder() },
	"reads":     func(m *mismatch) bool { return matches(m.extra, `waits for actor`) && m.twin.hasReadBeforeMove() },
	"clocks":    func(m *mismatch) bool { return matches(m.extra, `with \[event `) && m.twin.hasTiedBackfill() },
	"deadlocks": func(m *mismatch) bool {
		return matches(m.missing, `failed, deadlock`) && m.twin.hasOpenCallsInTwoShards()
	},
}

// explanation returns the name of the difference that a mismatch shows, or "".
func (m *mismatch) explanation() string {
	for _, d := range shard.Differences {
		if explains := explanations[d.Name]; explains != nil && m.got.err == nil && explains(m) {
			return d.Name
		}
	}
	return ""
}

func matches(lines []string, pattern string) bool {
	return slices.ContainsFunc(lines, regexp.MustCompile(pattern).MatchString)
}

func (m *mismatch) hasAny(pattern string) bool {
	return matches(m.extra, pattern) || matches(m.missing, pattern)
}

func (m *mismatch) hasOnly(pattern string) bool {
	return len(slices.DeleteFunc(slices.Concat(m.extra, m.missing), regexp.MustCompile(pattern).MatchString)) == 0
}

// isChance reports whether other calls have run on a lost node, or a canary has sampled others. It selects them by
// their IDs, which name a partition.
func (m *mismatch) isChance() bool {
	if m.got.err == nil && m.line.Name == "lose-node" && len(m.twin.nodes) > 1 {
		return true
	}
	hasCanary := func(o *messages.Object) bool { return o.GetProcessor().CanaryRun != nil }
	return m.got.err == nil && m.got.running == m.want.running && m.hasOnly(`running, .*, commit `) &&
		slices.ContainsFunc(m.twin.objects(messages.Kind_KIND_PROCESSOR), hasCanary)
}

// isOrder reports whether the slots have gone to other calls. All slots must be in use, unless a shard is about to
// lend some.
func (m *mismatch) isOrder() bool {
	const waitsForSlot = "queued, behind other calls"
	isContended := slices.ContainsFunc(m.twin.facts, func(f fact) bool { return strings.HasPrefix(f.text, waitsForSlot) })
	usesAllSlots := m.got.running == m.want.running || m.got.running < m.want.running && m.twin.reviewsLoans()
	return isContended && usesAllSlots && m.hasOnly(`running, |`+waitsForSlot)
}

// isOrderOfDelayedCall reports whether a later call at a former owner has started instead of a delayed call that has
// left for the new owner of the same key.
func (m *mismatch) isOrderOfDelayedCall() bool {
	starts := func(lines []string, c *messages.Call) bool {
		return matches(lines, `(^| )`+regexp.QuoteMeta(m.twin.names.of(c))+`: running`)
	}
	all := slices.DeleteFunc(m.twin.calls(), isStoredAnswer)
	return slices.ContainsFunc(all, func(delayed *messages.Call) bool {
		i := slices.IndexFunc(all, func(c *messages.Call) bool { return slices.Equal(c.Id, delayed.RelayOf) })
		return i >= 0 && delayed.NotBefore != 0 && !delayed.Kind.Method() && starts(m.missing, delayed) && slices.ContainsFunc(all[i+1:], func(later *messages.Call) bool {
			return partitionOf(later) == partitionOf(all[i]) && later.Socket == delayed.Socket && later.MailboxKey == delayed.MailboxKey && starts(m.extra, later)
		})
	})
}

// hasOverdrawnShard reports whether a shard uses more of a processor's limits than it owns and has borrowed.
func (w *world) hasOverdrawnShard() bool {
	return slices.ContainsFunc(w.partitions(), func(g *group) bool {
		return slices.ContainsFunc(processor.All(g.state), func(p *processor.Processor) bool {
			_, borrowed, _ := p.Loans.Totals()
			return p.Credits.Used()[processor.OfSlots] > p.Share().Plus(borrowed)[processor.OfSlots]
		})
	})
}

func (w *world) reviewsLoans() bool {
	return slices.ContainsFunc(w.partitions(), func(g *group) bool {
		return slices.ContainsFunc(processor.All(g.state), func(p *processor.Processor) bool { return p.Loans.ReviewAt != 0 })
	})
}

func partitionOf(c *messages.Call) messages.GroupID { return messages.CallIDFrom(c.Id).Partition() }

// hasOpenCallsInTwoShards counts dead letters as open, because a placeholder stands for one.
func (w *world) hasOpenCallsInTwoShards() bool {
	open := slices.DeleteFunc(w.calls(), func(c *messages.Call) bool { return c.State == messages.CallState_FINISHED })
	return slices.ContainsFunc(open, func(c *messages.Call) bool { return partitionOf(c) != partitionOf(open[0]) })
}

// hasSpreadBatches reports whether a function with batch and without per has calls in two shards.
func (w *world) hasSpreadBatches() bool {
	members := slices.DeleteFunc(w.calls(), func(c *messages.Call) bool {
		o, _ := model.Get(w.model(), messages.Kind_KIND_SOCKET, c.Socket)
		return !c.Kind.IsBatchMember() || o.GetSocket().GetPer() != ""
	})
	return slices.ContainsFunc(members, func(c *messages.Call) bool { return partitionOf(c) != partitionOf(members[0]) })
}

// hasRetryWithoutItsKey reports whether a moving key has left an open member of an earlier batch behind.
func (w *world) hasRetryWithoutItsKey() bool {
	return slices.ContainsFunc(w.calls(), func(c *messages.Call) bool {
		o, _ := model.Get(w.model(), messages.Kind_KIND_SOCKET, c.Socket)
		return c.Kind.IsBatchMember() && c.Finished == 0 && c.Attempt > 0 && c.MailboxKey == "" && o.GetSocket().GetPer() != ""
	})
}

// hasMemberBehindItsKey reports whether a call of a function with the setting batch waits until its key has moved.
func (w *world) hasMemberBehindItsKey() bool {
	return slices.ContainsFunc(w.calls(), func(c *messages.Call) bool {
		return c.Kind.IsBatchMember() && c.Held == messages.Hold_HOLD_MOVING
	})
}

// hasEarlyBatchAtFormerOwner reports whether a call whose key belongs in another shard is exempt from max_wait. It is
// queued, or runs in its first batch, which has started early and is not full.
func (w *world) hasEarlyBatchAtFormerOwner() bool {
	all := w.calls()
	return slices.ContainsFunc(all, func(c *messages.Call) bool {
		keys := move.OfSocket(w.groups[partitionOf(c)].state, c.Socket)
		if !c.Kind.IsBatchMember() || c.Scope == 0 || c.Finished != 0 || keys == nil || keys.Owner(c.MailboxKey) == partitionOf(c) {
			return false
		}
		o, _ := model.Get(w.model(), messages.Kind_KIND_SOCKET, c.Socket)
		due := c.Received + cmp.Or(o.GetSocket().GetMaxWait(), messages.DefaultBatchWait.Milliseconds())*time.Millisecond.Microseconds()
		return c.Attempt == 0 || c.Attempt == 1 && c.Started < due && slices.ContainsFunc(all, func(batch *messages.Call) bool {
			return slices.Equal(batch.Id, c.Batch) && len(batch.Parents) < int(o.GetSocket().GetBatch())
		})
	})
}

// hasEscapedCalls reports whether a socket at home has open calls in another shard.
func (w *world) hasEscapedCalls() bool {
	return slices.ContainsFunc(w.calls(), func(c *messages.Call) bool {
		o, ok := model.Get(w.model(), messages.Kind_KIND_SOCKET, c.Socket)
		return ok && c.Finished == 0 && !shard.IsRelayed(c) && shard.Misplaced(model.Route(w.model(), o), partitionOf(c))
	})
}

// hasMovedReminder reports whether a reminder was cancelled just now, and exists in another shard.
func (w *world) hasMovedReminder() bool {
	reminders := slices.DeleteFunc(w.calls(), func(c *messages.Call) bool { return !c.Reminder })
	return slices.ContainsFunc(reminders, func(old *messages.Call) bool {
		return old.State == messages.CallState_CANCELLED && slices.ContainsFunc(reminders, func(c *messages.Call) bool {
			return c.Socket == old.Socket && c.MailboxKey == old.MailboxKey && partitionOf(c) != partitionOf(old)
		})
	})
}

// hasReadBeforeMove reports whether a call waits for an actor whose former owner still runs a read-only method.
func (w *world) hasReadBeforeMove() bool {
	all := w.calls()
	return slices.ContainsFunc(all, func(read *messages.Call) bool {
		isRead := read.State == messages.CallState_RUNNING && read.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD
		return isRead && slices.ContainsFunc(all, func(c *messages.Call) bool {
			return c.Held == messages.Hold_HOLD_MOVING && c.MailboxKey == read.MailboxKey && partitionOf(c) != partitionOf(read)
		})
	})
}

// hasTiedBackfill reports whether a call in a new shard has the same time as an answer that came before it.
func (w *world) hasTiedBackfill() bool {
	all := w.calls()
	return w.twin.raiseAt > 0 && slices.ContainsFunc(all, func(answer *messages.Call) bool {
		return isStoredAnswer(answer) && !shard.IsCopy(answer) && slices.ContainsFunc(all, func(c *messages.Call) bool {
			return messages.AnswersSocket(c.Socket) == answer.Socket && c.Received == answer.Received && partitionOf(c) != partitionOf(answer)
		})
	})
}
