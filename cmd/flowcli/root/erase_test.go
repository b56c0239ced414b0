package root

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// Erase refuses the reason "preview" unless the request is a dry run.
func (f *fake) Erase(_ context.Context, r *connect.Request[messages.EraseRequest]) (*connect.Response[messages.Erasure], error) {
	if r.Msg.Reason == "preview" && !r.Msg.DryRun {
		return nil, messages.Errorf(messages.Conflict, "erase", "", "data was erased without confirmation")
	}
	return connect.NewResponse(&messages.Erasure{Actors: uint32(len(r.Msg.Actors))}), nil
}

func (f *fake) ListErasures(context.Context, *connect.Request[messages.ListErasuresRequest]) (*connect.Response[messages.ListErasuresResponse], error) {
	const purged = messages.ErasureState_ERASURE_PURGED
	return connect.NewResponse(&messages.ListErasuresResponse{Erasures: []*messages.Erasure{
		{Reason: "T-3", Calls: 14, Actors: 1, State: messages.ErasureState_ERASURE_PURGING, WaitingFor: []string{"n3"}, BackupTo: "s3://b"},
		{Reason: "T-2", State: purged, BackupTo: "s3://b", BackupsUntil: 1e15, Sinks: []string{"warehouse"}},
		{Reason: "T-1", State: purged, BackupTo: "s3://a", BackupAbandoned: true, Removed: []string{"n4"}},
	}}), nil
}

func TestEraseNeedsASelectorAReasonAndAConfirmation(t *testing.T) {
	s := newShell(t, sampleNetwork())
	for line, complaint := range map[string]string{
		"--reason r --yes":                     "a call ID, --tag, --actor or --class is required",
		"--tag a=1 --yes":                      "--reason is required",
		"--tag a=1 --tag b=2 --reason r --yes": "only one --tag",
		"--tag a=1 --tag a=2 --reason r --yes": "tag",
		"last --reason r --yes":                "last",
		"--tag a=1 --reason preview":           "pass --yes",
	} {
		complains(t, s.run(strings.Fields("erase "+line)...), 2, complaint)
	}
	wants(t, s.run("erase", "--actor", "shop.Cart/a,b", "--reason", "preview", "--dry-run", "--yes"), 0, "would erase 0 calls and 1 actor\n")
	wants(t, s.run("erase", "--tag", "a=1", "--reason", "r", "--yes"), 0, "no stored call or actor matches\n")
}

func TestErasuresShowTheCopiesThatRemain(t *testing.T) {
	s := newShell(t, sampleNetwork())
	golden(t, "erasures", s.run("ls", "erasures").out+s.run("ls", "erasures", "-o", "jsonl").out+terminalShell(t, sampleNetwork(), 100).run("ls", "erasures").out)
}

func TestSingleSelectorsCannotBeRepeated(t *testing.T) {
	s := newShell(t, sampleNetwork())
	for _, line := range []string{
		"erase --class a.A --class a.B --reason r --yes",
		"export --class a.A --class a.B",
		"export --all --from a --from b",
		"export --all --from a --at 2027-01-05T09:00:00Z --at 2027-01-06T09:00:00Z",
		"import rows --replace-until 2027-01-05T09:00:00Z --replace-until 2027-01-06T09:00:00Z",
	} {
		complains(t, s.run(strings.Fields(line)...), 2, "cannot be repeated")
	}
}
