// Package export writes actors and calls in a stable format, from a running network or from a backup. It
// also has the rules for actors that both ends of an import apply. Package importer reads the format.
package export

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// The files of an export.
const (
	ActorsFile   = "actors.jsonl"
	CallsFile    = "calls.jsonl"
	BlobsDir     = "blobs"
	ManifestFile = "export.json" // written last
)

// Format is the version of the files.
const Format = 1

// Manifest is the content of ManifestFile.
type Manifest struct {
	Format     int       `json:"format"`
	Network    string    `json:"network"`
	Time       time.Time `json:"time"` // as of which the data was read
	Actors     uint64    `json:"actors"`
	MapEntries uint64    `json:"map_entries"`
	Calls      uint64    `json:"calls"`
	Blobs      uint64    `json:"blobs"`
	LostBlobs  []string  `json:"lost_blobs,omitempty"`
	SpansTime  bool      `json:"spans_time,omitempty"` // shards were read at different times
}

// ManifestOf returns the manifest of a complete export.
func ManifestOf(s *messages.ExportSummary) Manifest {
	return Manifest{Format, s.Network, time.UnixMicro(s.Time).UTC(), s.Actors, s.MapEntries, s.Calls, s.Blobs, s.LostBlobs, s.SpansTime}
}

// BlobFile returns the path of a blob within an export, with a slash.
func BlobFile(hash blob.Hash) string { return BlobsDir + "/" + hex.EncodeToString(hash[:]) }

// appendLines appends an actor's line, unless it only has further entries, and the lines of its entries.
// Its state must have no stored handles.
func appendLines(to *bytes.Buffer, class string, a *messages.ActorData) error {
	start := `{"class":` + quote(class) + `,"actor_id":` + quote(a.ActorId)
	if len(a.State)+len(a.Reminders) > 0 {
		to.WriteString(start)
		if len(a.State) > 0 {
			to.WriteString(`,"state":`)
			if err := json.Compact(to, a.State); err != nil {
				return err
			}
		}
		appendReminders(to, a.Reminders)
		to.WriteString("}\n")
	}
	for _, m := range a.Maps {
		entry := start + `,"map":` + quote(m.Map) + `,"key":`
		for _, e := range m.Entries {
			to.WriteString(entry + e.Key + `,"value":`)
			if err := json.Compact(to, []byte(e.Value)); err != nil {
				return err
			}
			to.WriteString("}\n")
		}
	}
	return nil
}

func appendReminders(to *bytes.Buffer, reminders []*messages.DueReminder) {
	if len(reminders) == 0 {
		return
	}
	before := `,"reminders":[`
	for _, r := range reminders {
		fmt.Fprintf(to, `%s{"method":%s,"due":"%s"`, before, quote(r.Method), time.UnixMicro(min(r.Due, maxDue)).UTC().Format(time.RFC3339Nano))
		if r.Every > 0 {
			fmt.Fprintf(to, `,"every_ms":%d`, min(r.Every, maxEvery))
		}
		if len(r.RunTags) > 0 {
			list, _ := json.Marshal(r.RunTags) // strings always have a JSON form
			fmt.Fprintf(to, `,"run_tags":%s`, list)
		}
		to.WriteByte('}')
		before = ","
	}
	to.WriteByte(']')
}

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string always has a JSON form
	return string(quoted)
}
