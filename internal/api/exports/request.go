package exports

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/messages"
)

var importID = regexp.MustCompile(`^[0-9A-Za-z]{0,32}$`)

func invalid(format string, args ...any) error {
	return messages.Errorf(messages.Invalid, "", "", format, args...)
}

// decode checks a request, and returns its actors as a partition stores them.
func decode(m *messages.ImportRequest, class *selection.Class) (actors []*messages.ActorData, _ error) {
	switch {
	case len(m.Actors) > messages.MaxPageRows || len(m.ReminderMethods) > messages.MaxPageRows:
		return nil, invalid("the request has too many actors or methods (limit %d)", messages.MaxPageRows)
	case len(m.Uploads) > messages.MaxHandles:
		return nil, invalid("the request has %d uploads (limit %d)", len(m.Uploads), messages.MaxHandles)
	case !importID.MatchString(m.ImportId):
		return nil, invalid("the import's ID must have at most 32 letters and digits")
	case m.ReplaceUntil < 0 || m.ReplaceUntil > time.Now().UnixMicro():
		return nil, invalid("the time until which to replace actors must be in the past")
	}
	methods, seen := slices.Clone(m.ReminderMethods), make(map[string]bool, len(m.Actors))
	for i, a := range m.Actors {
		data, err := export.Decode(a)
		if err == nil {
			data.Maps, err = decodeMaps(a, m.DryRun)
		}
		if err == nil && seen[a.ActorId] {
			err = errors.New("its ID is repeated")
		}
		if err != nil {
			return nil, invalid("actor %d of the request: %v", i+1, err)
		}
		for _, r := range a.Reminders {
			methods = append(methods, r.Method)
		}
		actors, seen[a.ActorId] = append(actors, data), true
	}
	for _, method := range methods {
		if !slices.Contains(class.Methods, method) {
			return nil, messages.Errorf(messages.NotFound, "", "", "a reminder names the unknown method %.80q", method).
				WithHint("the class's methods are: %s", strings.Join(class.Methods, ", "))
		}
	}
	return actors, nil
}

func decodeMaps(a *messages.ImportedActor, dryRun bool) (maps []*messages.MapWrites, _ error) {
	count, size := 0, 0
	for _, m := range a.Maps {
		if slices.ContainsFunc(maps, func(other *messages.MapWrites) bool { return other.Map == m.Map }) || len(maps) == messages.MaxMaps {
			return nil, fmt.Errorf("a map is repeated, or there are too many (limit %d)", messages.MaxMaps)
		}
		decoded := &messages.MapWrites{Map: m.Map}
		for _, e := range m.Entries {
			e, err := export.DecodeEntry(m.Map, e)
			if err != nil {
				return nil, err
			}
			decoded.Entries, count, size = append(decoded.Entries, e), count+1, size+len(e.Key)+len(e.Value)
		}
		if len(decoded.Entries) > 0 {
			maps = append(maps, decoded)
		}
	}
	switch {
	case count > messages.MaxActorWrites || size > messages.MaxActorWriteBytes:
		return nil, fmt.Errorf("it has %d entries with %d bytes (limit %d entries and %d bytes in one request)", count, size, messages.MaxActorWrites, messages.MaxActorWriteBytes)
	case a.State == "" && !a.More && (count > 0 || a.Generation != 0):
		return nil, errors.New("it has maps but no state")
	case len(a.MapsDigest) > 0 && (len(a.MapsDigest) != len(export.Digest{}) || !dryRun && a.Generation == 0):
		return nil, errors.New("a digest has 32 bytes, and needs a dry run or a generation")
	}
	return maps, nil
}

// bringBlobs copies the blobs that states name to their partition. A hash alone grants no access, so each
// blob must be in an upload that the user can read.
func (s *Service) bringBlobs(ctx context.Context, group messages.GroupID, uploads []string, actors []*messages.ActorData) error {
	var needed []messages.Large
	for _, a := range actors {
		for _, r := range messages.BlobsIn(a.State) {
			needed = append(needed, messages.Large{Reference: r})
		}
	}
	if len(needed) == 0 {
		return nil
	}
	uploaded, handles := map[messages.Reference]bool{}, s.blobs.Importer(ctx)
	for _, url := range uploads {
		handle, _ := json.Marshal(messages.Handle{URL: url}) // a Handle always has a JSON form
		text := string(handle)
		if err := handles.Text(&text).Err(); err != nil {
			return err
		}
		if b, ok := messages.ReadBlob([]byte(text)); ok {
			uploaded[b.Reference()] = true
		}
	}
	for _, l := range needed {
		if !uploaded[l.Reference] {
			return invalid("no upload of the request has blob %x (%d bytes)", l.Hash, l.Size)
		}
	}
	return s.cluster.Bring(ctx, group, true, needed)
}
