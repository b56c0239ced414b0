package cli

import (
	"context"
	"math"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/messages"
)

// MaxNames bounds the names that one table looks up; beyond it ids are shown.
const MaxNames = 20_000

// NameCache looks up the names of objects, a whole class at a time, since the rows
// of one table refer to a few objects of few classes.
type NameCache struct {
	net   *client.Client
	known map[messages.Kind]map[string]string
}

func NewNameCache(net *client.Client) *NameCache {
	return &NameCache{net: net, known: map[messages.Kind]map[string]string{}}
}

// Lookup is a NameOf that asks the network when it has to. Where that fails the id
// must do: a list with ids is better than none.
func (n *NameCache) Lookup(ctx context.Context) kinds.NameOf {
	return func(kind messages.Kind, id string) string {
		if id == "" {
			return ""
		}
		if n.known[kind] == nil {
			n.known[kind] = map[string]string{}
			_, _ = ForEachObject(ctx, n.net, &messages.ListRequest{Kind: kind}, MaxNames, func(o *messages.Object) {
				n.known[kind][o.Id] = o.Name
			})
		}
		if name := n.known[kind][id]; name != "" {
			return name
		}
		return id
	}
}

// ForEachObject goes through the pages of a list, up to a number of objects, and
// gives how many there are.
func ForEachObject(ctx context.Context, net *client.Client, request *messages.ListRequest, most int, see func(*messages.Object)) (total int64, err error) {
	for seen := 0; ; {
		request.Rows = int32(min(messages.MaxPageRows, most-seen))
		page, err := net.List(ctx, request)
		if err != nil {
			return 0, err
		}
		for _, o := range page.Objects {
			see(o)
		}
		seen += len(page.Objects)
		if page.NextPageToken == "" || seen >= most || len(page.Objects) == 0 {
			return max(page.Total, int64(seen)), nil
		}
		request.PageToken = page.NextPageToken
	}
}

// MaxListed makes ForEachObject read a list to its end.
const MaxListed = math.MaxInt
