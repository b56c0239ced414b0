package twin

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// This file runs the apps of package standin.

// Apps returns the apps that the flow deploys.
func (f *Flow) Apps() (apps []standin.App) {
	if f.Topics {
		apps = append(apps, standin.News(), standin.Market())
	}
	if f.Visitors > 0 {
		apps = append(apps, standin.Lobby())
	}
	return apps
}

// load makes the worker serve a commit of an app.
func (c *child) load(app standin.App) {
	functions := app.Functions(standin.CommitNumber(c.commit))
	c.app, c.flow = &app, flowOf(functions)
	m := &messages.Manifest{Functions: c.flow.signatures()}
	for i, f := range functions {
		for _, text := range f.Settings {
			name, value, _ := strings.Cut(text, "=")
			m.Functions[i].Settings = append(m.Functions[i].Settings, &messages.Setting{Name: name, Value: value})
		}
		m.Sockets = append(m.Sockets, &messages.AppSocket{Name: app.Socket(f.Name), Socket: &messages.Socket{Function: f.Name}})
	}
	c.manifest, _ = protojson.Marshal(m) // the names are valid text
}

// runApp runs an attempt of a function of the worker's app.
func (c *child) runApp(q request) *messages.Complete {
	s, err := q.start()
	if err != nil {
		panic(fmt.Sprintf("read the context of call %s: %v", q.call, err))
	}
	if s.Commit = c.commit; slices.ContainsFunc(q.arguments.Named, func(n *messages.NamedValue) bool { return n.Name == messages.BatchMarker }) {
		s.Kind = messages.FunctionKind_FUNCTION_BATCH
	}
	end := c.app.Run(c.runner, s)
	if s.Kind.IsBatch() && end.Outcome == messages.Outcome_OK {
		end.Result = batchResult(end.Members)
	}
	end.Shareable = end.Shareable && q.isLive()
	return end
}

// batchResult encodes the outcomes of a batch's members.
func batchResult(members []*messages.MemberOutcome) []byte {
	entries := make([]string, len(members))
	for i, m := range members {
		if entries[i] = "[" + string(m.Result) + "]"; m.Failure != nil {
			text, _ := protojson.Marshal(m) // its strings are valid text
			entries[i] = string(text)
		}
	}
	return []byte("[" + strings.Join(entries, ",") + "]")
}
