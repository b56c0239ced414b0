package processor

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// former is the prefix of these keys:
//
//	C/ id   code that the processor ran before: protobuf FormerCodes
const former = "C/"

// MaxFormer is how many replaced code versions a processor always retains. Older ones are archived,
// or deleted below LevelCountedPins.
const MaxFormer = 50

// Replaced retains the code that a new configuration replaces. Workflows pinned to an earlier model
// index continue to use it. So do workflows that have already run it, because a workflow can reach
// its partition before the configuration that it was pinned to. A change of the canary's route
// counts as a new version, so that a workflow stays on one side of it.
func (p *Processor) Replaced(tx kv.Tx, level uint32, now int64, by *messages.ConfigureProcessor) {
	old := p.Config.GetCode()
	if old == nil || by.GetCode() == nil || p.Config.Commit == by.Commit && proto.Equal(p.Config.Canary, by.Canary) {
		return
	}
	until := max(by.Since, p.Pinned+1)
	if plant.On(plant.PinMissed) {
		until = by.Since
	}
	kept := formerOf(tx, p.ID)
	if level < messages.LevelRecordings {
		now = 0
	}
	kept.Codes = append(kept.Codes, &messages.FormerCode{Until: until, Code: old, Replaced: now, Canary: p.Config.Canary})
	if more := len(kept.Codes) - MaxFormer; more > 0 {
		for _, c := range kept.Codes[:more] {
			if level >= messages.LevelCountedPins {
				archive(tx, p.ID, c, kept.Forgotten)
			}
			kept.Forgotten = c.Until
		}
		kept.Codes = kept.Codes[more:]
	}
	putCode(tx, append([]byte(former), p.ID...), kept)
}

func putCode(tx kv.Tx, key []byte, m proto.Message) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		codec.Fail("cannot encode the earlier code at %q: %v", key, err)
	}
	tx.Set(key, b)
}

// CodeAt returns the code that was serving at an index of the model's log, or nil for the current
// code. forgotten reports that the code is no longer stored.
func CodeAt(view kv.View, id string, pinned uint64) (code *messages.Code, forgotten bool) {
	version, forgotten := VersionAt(view, id, pinned)
	return version.GetCode(), forgotten
}

// VersionAt is like CodeAt, and includes the canary of that time.
func VersionAt(view kv.View, id string, pinned uint64) (version *messages.FormerCode, forgotten bool) {
	if pinned == 0 {
		return nil, false
	}
	kept := formerOf(view, id)
	if pinned < kept.Forgotten {
		if version := archivedAt(view, id, pinned); version != nil {
			return version, false
		}
	}
	for _, c := range kept.Codes {
		if pinned < c.Until {
			return c, pinned < kept.Forgotten
		}
	}
	return nil, false
}

// CodeOf returns the serving, canary or replaced code with a commit, or nil if it is no longer stored.
func (p *Processor) CodeOf(view kv.View, commit string) *messages.Code {
	for _, code := range []*messages.Code{p.Config.GetCode(), p.Config.GetCanary().GetCode()} {
		if code.GetCommit() == commit {
			return code
		}
	}
	return FormerCode(view, p.ID, commit)
}

// FormerCode returns replaced code by its commit, or nil if it is no longer stored.
func FormerCode(view kv.View, id, commit string) *messages.Code {
	for _, code := range codesOf(versions(view, id)...) {
		if code.Commit == commit {
			return code
		}
	}
	return nil
}

// ServingSince returns when a processor's code last changed, or 0 if that is not stored.
func ServingSince(view kv.View, id string) int64 {
	serving := Load(view, id, nil).Config.GetCommit()
	for _, c := range slices.Backward(formerOf(view, id).Codes) {
		if c.Code.Commit != serving { // otherwise only a canary changed
			return c.Replaced
		}
	}
	return 0
}

// FormerCommits returns the commits of the replaced code that is still stored.
func FormerCommits(view kv.View, id string) (commits []string) {
	for _, code := range codesOf(versions(view, id)...) {
		commits = append(commits, code.Commit)
	}
	return commits
}

// codesOf returns the code of versions and of their canaries.
func codesOf(versions ...*messages.FormerCode) (codes []*messages.Code) {
	for _, c := range versions {
		if codes = append(codes, c.Code); c.Canary != nil {
			codes = append(codes, c.Canary.Code)
		}
	}
	return codes
}

func formerOf(view kv.View, id string) *messages.FormerCodes {
	kept := new(messages.FormerCodes)
	if value, ok := view.Get(append([]byte(former), id...)); ok {
		if err := proto.Unmarshal(value, kept); err != nil {
			codec.Fail("cannot decode the earlier code of processor %s: %v", id, err)
		}
	}
	return kept
}

// ReplacedSince returns the recent code that was replaced after a time.
func ReplacedSince(view kv.View, id string, since int64) []*messages.Code {
	return codesOf(slices.DeleteFunc(formerOf(view, id).Codes, func(c *messages.FormerCode) bool { return c.Replaced <= since })...)
}

// CommitAt returns the commit that was serving at a time, or the oldest one that is still known.
func (p *Processor) CommitAt(view kv.View, at int64) string {
	for _, c := range formerOf(view, p.ID).Codes {
		if c.Replaced > at {
			return c.Code.GetCommit()
		}
	}
	return p.Config.GetCommit()
}
