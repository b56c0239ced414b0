package importer

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/archive/export/fieldtype"
)

// markConversions gives a line of JSON the markers that a method would write. Otherwise older code would
// read its default after a rollback. An export is restored as it is.
func (r *run) markConversions(l *line) {
	class := r.declared[l.class]
	if class == nil || len(class.Conversions) == 0 || r.table != nil || r.Manifest != nil {
		return
	}
	var state map[string]json.RawMessage
	_ = json.Unmarshal([]byte(l.actor.State), &state) // an actor can have only reminders
	for _, c := range slices.Backward(class.Conversions) {
		if state[c.To] != nil && state[c.From] == nil {
			marker := `{"$flow.moved":` + fieldtype.Quote(c.To) + "}"
			state[c.From] = []byte(marker)
			l.actor.State = l.actor.State[:strings.LastIndex(l.actor.State, "}")] + "," + fieldtype.Quote(c.From) + ":" + marker + "}"
		}
	}
}
