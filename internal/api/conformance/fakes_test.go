package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/tables/sqlite"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// addFakes replaces the parts of a node that are outside the API. Each fake returns what it received, so a
// case shows that a field arrives there.
func addFakes(c *api.Config) {
	c.SQL, c.Reader, c.Expressions, c.Access.Invites = sqlite.Select, fakeReader{}, fakeExpressions{}, fakeInvites{}
	c.Backup = func(_ context.Context, m *messages.BackupRequest, to io.Writer) error {
		return json.NewEncoder(to).Encode(m)
	}
}

// fakeReader takes the outcome of a read from the actor's ID.
type fakeReader struct{}

func (fakeReader) Trace(c *messages.Call) { c.Node = "traced " + c.State.String() }

func (fakeReader) Read(ctx context.Context, c *messages.Call) (messages.ReadFallback, error) {
	switch c.MailboxKey {
	case "failing":
		c.Error = &messages.Failure{Type: "KeyError"}
		return 0, nil
	case "paused":
		time.Sleep(200 * time.Millisecond)
		return messages.ReadFallback_FALLBACK_PAUSED, nil
	case "slow":
		<-ctx.Done()
		return 0, ctx.Err()
	case "leaderless":
		<-ctx.Done()
		return 0, messages.Errorf(messages.Unavailable, "read", "", "no leader")
	case "busy":
		return 0, messages.Errorf(messages.Exhausted, "read", "", "too many reads")
	}
	c.Result = fmt.Appendf(nil, "%s protected:%d", c.Arguments.Values(), c.RunTags.GetProtected())
	return messages.ReadFallback_FALLBACK_NONE, nil
}

// fakeExpressions treats an expression as the name of a variable.
type fakeExpressions struct{}

func (fakeExpressions) Uses(_, text string) ([]tree.Use, error) { return []tree.Use{{Name: text}}, nil }

func (fakeExpressions) Preview(_ context.Context, p *tree.Program, variables map[string]json.RawMessage, _ string) ([]byte, error) {
	return fmt.Appendf(nil, "%s %s", p.Key, variables[p.Expressions[0].Text]), nil
}

type fakeHistory struct{ *apitest.Server }

func (fakeHistory) History(context.Context, messages.NodeID, *messages.HistoryQuery) (*messages.History, error) {
	return &messages.History{Rates: &messages.Rates{}}, nil
}

func (fakeHistory) Commits(_ context.Context, p *messages.Processor) ([]*messages.Commit, error) {
	return []*messages.Commit{{Hash: "1", Subject: p.Gitrepo}}, nil
}

type lostQuorum struct{ *apitest.Server }

func (lostQuorum) Info(context.Context) (*messages.NetworkInfo, error) {
	return &messages.NetworkInfo{Groups: []*messages.GroupInfo{{Group: 1, Leader: "alpha", Voters: []string{"alpha"}}, {Group: 2, Problem: "no quorum"}}}, nil
}

type fakeInvites struct{}

func (fakeInvites) Invite(ends time.Time) string { return time.Until(ends).String() }

func (fakeInvites) Admit(_ time.Time, ends int64, proof []byte) ([]byte, error) {
	return fmt.Appendf(nil, "%d %s", ends, proof), nil
}

func (fakeInvites) Proves(_ time.Time, user string, proof []byte) bool { return user == string(proof) }

// silentNodes has the node beta, which confirms no change.
type silentNodes struct{ guard.Nodes }

func (silentNodes) Confirm(context.Context) []string { return []string{"beta"} }
