package exports

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/erasures"
	"github.com/elasticcode/flow/internal/state/partition/actorimport"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const opImport = "import"

// Limits of a command with several actors. The partition's calls wait while it is applied.
const (
	commandWrites = 32
	commandBytes  = 32 << 10
)

// maxPause limits the pause after a command, which may have waited for an election.
const maxPause = 100 * time.Millisecond

// movePause is the delay before actors that were between two shards are written again.
const movePause = 250 * time.Millisecond

// Import creates or replaces a batch of actors.
func (s *Service) Import(ctx context.Context, request *connect.Request[messages.ImportRequest]) (*connect.Response[messages.ImportResponse], error) {
	response, err := s.importActors(ctx, request.Msg)
	return rpc.Respond(response, rpc.Annotate(ctx, err, opImport, "class "+request.Msg.Class))
}

func (s *Service) importActors(ctx context.Context, m *messages.ImportRequest) (*messages.ImportResponse, error) {
	response := new(messages.ImportResponse)
	var class *selection.Class
	err := s.model(ctx, func(view kv.View) error {
		if class = selection.FindClass(view, m.Class); class.Processor == nil {
			return selection.UnknownClass(opImport, m.Class)
		}
		if len(m.Actors) == 0 {
			response.StateSchema, response.App = classes.StateSchema(view, class.Processor.Id, class.Name), class.Processor.GetProcessor().App
		}
		for _, e := range erasures.Erasures(view, 0, 1) {
			response.LastErasure = e.Created
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	actors, err := decode(m, class)
	if err != nil {
		return nil, err
	}
	if m.Together {
		if size := proto.Size(&messages.ImportActors{Actors: actors}); size > messages.MaxImportTogether {
			return nil, messages.Errorf(messages.Invalid, "", "", "the actors are too large to be written together: %d bytes (limit %d)", size, messages.MaxImportTogether)
		}
	}
	if _, err := class.Survey(ctx, s.reads, opImport); err != nil {
		return nil, err
	}
	if response.Results, err = s.compare(ctx, class, m, actors); err != nil || m.DryRun {
		return response, err
	}
	var changed []change
	for i, r := range response.Results {
		if r.Outcome != messages.ImportOutcome_IMPORT_IDENTICAL && r.Outcome != messages.ImportOutcome_IMPORT_DIFFERENT {
			changed = append(changed, change{actors[i], r})
		}
	}
	counts := new(messages.ImportCounts)
	return response, s.audit(ctx, class, m, counts, s.writeAll(ctx, class, m, changed, counts))
}

// change is an actor to write, and its result in the response.
type change struct {
	actor  *messages.ActorData
	result *messages.ImportResult
}

func actorsOf(changes []change) []*messages.ActorData {
	actors := make([]*messages.ActorData, len(changes))
	for i, c := range changes {
		actors[i] = c.actor
	}
	return actors
}

// writeAll writes each actor where it is. It waits for those that are between two shards, while their move advances.
func (s *Service) writeAll(ctx context.Context, class *selection.Class, m *messages.ImportRequest, changes []change, counts *messages.ImportCounts) error {
	var handovers uint64
	for advanced := time.Now(); ; {
		ids := make([]string, len(changes))
		for i, c := range changes {
			ids[i] = c.actor.ActorId
		}
		holderOf, err := class.Locate(ctx, s.reads, ids)
		if err != nil {
			return err
		}
		byHolder := map[messages.GroupID][]change{}
		for _, c := range changes {
			byHolder[holderOf(c.actor.ActorId)] = append(byHolder[holderOf(c.actor.ActorId)], c)
		}
		for _, holder := range class.Shards().Holders() {
			if err := s.bringBlobs(ctx, holder, m.Uploads, actorsOf(byHolder[holder])); err != nil {
				return err
			}
		}
		changes = nil
		for _, holder := range class.Shards().Holders() {
			moving, err := s.write(ctx, class, holder, m, byHolder[holder], counts)
			if changes = append(changes, moving...); err != nil {
				return err
			}
		}
		if len(changes) == 0 {
			return nil
		}
		survey, err := class.Survey(ctx, s.reads, opImport)
		if err != nil {
			return err
		}
		if survey.Handovers != handovers {
			handovers, advanced = survey.Handovers, time.Now()
		}
		if time.Since(advanced) > rpc.Patience || !wake.After(ctx, movePause) {
			return class.Shards().Unsettled(opImport)
		}
	}
}

// compare returns the outcomes for the actors as they are now. The partition decides again when it writes one.
func (s *Service) compare(ctx context.Context, class *selection.Class, m *messages.ImportRequest, actors []*messages.ActorData) ([]*messages.ImportResult, error) {
	results, index := make([]*messages.ImportResult, len(actors)), make(map[string]int, len(actors))
	var ids []string
	var states [][]byte
	for i, a := range actors {
		if results[i] = (&messages.ImportResult{Outcome: messages.ImportOutcome_IMPORT_STAGED}); a.More {
			continue
		}
		if ids, index[a.ActorId] = append(ids, a.ActorId), i; m.DryRun {
			states = append(states, a.State)
		}
	}
	stored := map[int]*export.Digest{} // of the actors whose state and reminders are the same
	err := class.Read(ctx, s.reads, ids, states, func(a *messages.ActorData, now int64) error {
		i := index[a.ActorId]
		if r := results[i]; r.Outcome == messages.ImportOutcome_IMPORT_STAGED { // otherwise a has further entries
			if r.Outcome = actorimport.ImportOutcome(a, m.ReplaceUntil); a.Taken != "" && r.Outcome != messages.ImportOutcome_IMPORT_DIFFERENT {
				r.Outcome, r.Attribute, r.Holders = messages.ImportOutcome_IMPORT_NOT_UNIQUE, a.Taken, a.Holders
			}
			if selection.Exists(a) && export.Same(a, actors[i], now) {
				stored[i] = new(export.Digest)
			}
		}
		if digest := stored[i]; digest != nil {
			digest.AddMaps(a.Maps)
		}
		return nil
	})
	for i, digest := range stored {
		var imported export.Digest
		if copy(imported[:], m.Actors[i].MapsDigest) == 0 {
			imported.AddMaps(actors[i].Maps)
		}
		if known := len(m.Actors[i].MapsDigest) > 0 || actors[i].Generation == 0; known && imported == *digest {
			results[i] = &messages.ImportResult{Outcome: messages.ImportOutcome_IMPORT_IDENTICAL}
		}
	}
	return results, err
}

// write proposes a partition's actors in small commands, and updates their results and the counts. It returns the
// changes that a move has prevented.
func (s *Service) write(ctx context.Context, class *selection.Class, holder messages.GroupID, m *messages.ImportRequest, changes []change, counts *messages.ImportCounts) (moving []change, _ error) {
	for actors := actorsOf(changes); len(actors) > 0; {
		n, began := commandSize(actors), time.Now()
		if m.Together {
			n = len(actors)
		}
		written, err := s.propose(ctx, holder, &messages.ImportActors{Processor: class.Processor.Id, Class: class.Name, ReplaceUntil: m.ReplaceUntil, Actors: actors[:n], Together: m.Together})
		if shard.IsMoving(err) {
			moving = append(moving, changes[:n]...)
		} else if err != nil {
			return nil, err
		}
		for i, r := range written {
			result := changes[i].result
			result.Outcome, result.Attribute, result.Generation = r.Outcome, r.Attribute, r.Generation
			switch r.Outcome {
			case messages.ImportOutcome_IMPORT_CREATED:
				counts.Created++
			case messages.ImportOutcome_IMPORT_REPLACED:
				counts.Replaced++
			}
		}
		actors, changes = actors[n:], changes[n:]
		time.Sleep(min(time.Since(began), maxPause)) // leaves half of the partition's time to its calls
	}
	return moving, nil
}

// audit adds the counts of an import to the audit log. It returns the import's error, or else its own.
func (s *Service) audit(ctx context.Context, class *selection.Class, m *messages.ImportRequest, counts *messages.ImportCounts, err error) error {
	if counts.Created+counts.Replaced == 0 {
		return err
	}
	field := "class " + class.Name
	if m.ImportId != "" {
		field += " (import " + m.ImportId + ")"
	}
	if failure := s.record(ctx, &messages.RecordEdit{Verb: opImport, Kind: class.Processor.Kind, Name: class.Processor.Id, Field: field, Imported: counts}); err == nil && failure != nil {
		return messages.Errorf(messages.Deadline, "", "", "actors were imported, but could not be added to the audit log: %v", failure)
	}
	return err
}

// propose waits for the reply even if the client disconnects, so that the audit log gets its counts.
func (s *Service) propose(ctx context.Context, group messages.GroupID, command *messages.ImportActors) ([]*messages.ImportResult, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rpc.Patience)
	defer cancel()
	reply, _, err := s.cluster.Propose(ctx, group, command)
	return reply.GetImported().GetResults(), rpc.Refusal(reply, err)
}

// commandSize returns the number of actors in the next command.
func commandSize(actors []*messages.ActorData) int {
	const reminderWrites = 8
	writes, size := 0, 0
	for i, a := range actors {
		writes, size = writes+1+reminderWrites*len(a.Reminders), size+proto.Size(a)
		for _, m := range a.Maps {
			writes += len(m.Entries)
		}
		if i > 0 && (writes > commandWrites || size > commandBytes) {
			return i
		}
	}
	return len(actors)
}
