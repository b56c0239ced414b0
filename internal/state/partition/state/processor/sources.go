package processor

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// maxSources limits the sources that a processor remembers. A forgotten source that returns counts as new.
const maxSources = 100

// sourcesKey returns the key of a processor's CodeSources, which exists from LevelJournalChecks on.
func sourcesKey(id string) []byte { return []byte(former + id + "/sources") }

// Sources orders a processor's code by its first arrival. Deploying old source files under a new label
// is therefore a rollback.
type Sources struct {
	*messages.CodeSources
	processor string
}

// LoadSources returns the stored sources. A processor that has only had one may have none.
func LoadSources(view kv.View, id string) Sources {
	s := Sources{new(messages.CodeSources), id}
	value, _ := view.Get(sourcesKey(id))
	if err := proto.Unmarshal(value, s.CodeSources); err != nil {
		codec.Fail("cannot decode the sources of processor %s: %v", id, err)
	}
	return s
}

// Sources is like LoadSources, but starts a missing list with the code that the processor has run so far.
func (p *Processor) Sources(view kv.View, now int64) Sources {
	s := LoadSources(view, p.ID)
	if len(s.Sources) > 0 {
		return s
	}
	var arrived int64
	for _, c := range formerOf(view, p.ID).Codes {
		s.add(c.Code.GetCommit(), arrived)
		arrived = c.Replaced
	}
	s.add(p.Config.GetCommit(), arrived)
	s.add(p.Config.GetCanary().GetCode().GetCommit(), arrived)
	s.Since = now
	return s
}

// AddSources records the code of a new configuration. It must precede Replaced.
func (p *Processor) AddSources(tx kv.Tx, now int64, c *messages.ConfigureProcessor) {
	canary := c.Canary.GetCode().GetCommit()
	if c.Commit == p.Config.GetCommit() && canary == "" && len(c.Versions) == 0 {
		return
	}
	s := p.Sources(tx, now)
	for _, commit := range append([]string{c.Commit, canary}, c.Versions...) {
		s.add(commit, now)
	}
	if len(s.Sources) > 1 {
		s.Save(tx)
	}
}

func (s Sources) add(commit string, arrived int64) {
	if commit != "" && s.Index(commit) < 0 {
		s.Sources = append(s.Sources[max(0, len(s.Sources)+1-maxSources):], &messages.CodeSource{Hash: sourceHash(commit), Arrived: arrived})
	}
}

// Encode returns the argument for Adopt.
func (s Sources) Encode() []byte {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(s.CodeSources)
	if err != nil {
		codec.Fail("cannot encode the sources of processor %s: %v", s.processor, err)
	}
	return b
}

// Adopt puts the sources of a processor's home before those that only this shard has. A source that both have
// gets the patches of both. It reports whether the encoding was valid.
func (s Sources) Adopt(encoded []byte) bool {
	home := Sources{CodeSources: new(messages.CodeSources)}
	if proto.Unmarshal(encoded, home.CodeSources) != nil {
		return false
	}
	for _, own := range s.Sources {
		if c := home.Find(own.Hash); c != nil {
			c.Patches, c.Dropped = union(c.Patches, own.Patches), union(c.Dropped, own.Dropped)
		} else {
			home.Sources = append(home.Sources, own)
		}
	}
	s.Sources = home.Sources[max(0, len(home.Sources)-maxSources):]
	return true
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func sourceHash(commit string) string { return commit[strings.LastIndexByte(commit, '~')+1:] }

// Save writes the list.
func (s Sources) Save(tx kv.Tx) { putCode(tx, sourcesKey(s.processor), s.CodeSources) }

// Index returns the position of a commit's or version's source, oldest first, or -1.
func (s Sources) Index(commit string) int {
	hash := sourceHash(commit)
	return slices.IndexFunc(s.Sources, func(c *messages.CodeSource) bool { return c.Hash == hash })
}

// Find returns the source of a commit or version, or nil.
func (s Sources) Find(commit string) *messages.CodeSource {
	if i := s.Index(commit); i >= 0 {
		return s.Sources[i]
	}
	return nil
}

// Older reports whether one commit's source is known to have arrived before another's.
func (s Sources) Older(commit, than string) bool {
	i := s.Index(commit)
	return i >= 0 && i < s.Index(than)
}
