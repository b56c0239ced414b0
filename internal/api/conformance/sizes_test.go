package conformance

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestAtMostAHundredCodeChangesAreListed(t *testing.T) {
	for changes, want := range map[int]string{100: "code_changes.message!not listed", 103: "code_changes.message~not listed: 3"} {
		onNetwork(t, fmt.Sprint(changes), func(n *network) {
			n.control("sockets shop.pair")
			n.do("Tasks/Submit {socket: shop.pair, data: [1, 2], delay: 3600000}")
			n.control("push")
			pair := n.Functions[2]
			for i := range changes {
				pair.Parameters = append(pair.Parameters, &messages.Parameter{Name: fmt.Sprint("p", i), Kind: messages.ArgumentKind_KEYWORD_ONLY})
			}
			n.do("Objects/Control {processor: shop, action: restart}")
			r := n.do("Objects/Get {kind: KIND_PROCESSOR, name: shop, code_changes: true} => code_changes.message~is new & code_changes.message!unfinished & %s", want)
			if got := len(n.get(r, "code_changes")); got != min(changes, 101) {
				n.T.Errorf("the response has %d entries, want 100 and a count of the rest", got)
			}
		})
	}
}

func TestImportsAreLimitedToTheByte(t *testing.T) {
	text := func(size int) string { return `"` + strings.Repeat("x", size-2) + `"` }
	inMaps := func(size int) *messages.ImportRequest {
		m := &messages.MapWrites{Map: "m"}
		for i := range 8 {
			part := size / (8 - i)
			m.Entries, size = append(m.Entries, &messages.MapEntry{Key: fmt.Sprint(i), Value: text(part - 1)}), size-part
		}
		return &messages.ImportRequest{DryRun: true, Actors: []*messages.ImportedActor{{ActorId: "a", State: "{}", Maps: []*messages.MapWrites{m}}}}
	}
	together := func(size int) *messages.ImportRequest {
		m := &messages.ImportRequest{Together: true}
		for i := range 8 {
			part, a := size/(8-i), &messages.ActorData{ActorId: fmt.Sprint(i), State: make([]byte, size/8)}
			overhead := proto.Size(&messages.ImportActors{Actors: []*messages.ActorData{a}}) - len(a.State) + len(`{"v":}`)
			m.Actors, size = append(m.Actors, &messages.ImportedActor{ActorId: a.ActorId, State: `{"v":` + text(part-overhead) + "}"}), size-part
		}
		return m
	}
	onNetwork(t, "sizes", func(n *network) {
		n.control("sockets shop.Cart.put")
		for limit, request := range map[int]func(int) *messages.ImportRequest{256 << 10: inMaps, 1 << 20: together} {
			for _, size := range []int{limit + 1, limit} {
				m := request(size)
				m.Class = "shop.Cart"
				r := n.send("Operations/Import", m)
				if refused := strings.Contains(r.failure, fmt.Sprint(size, " bytes (limit ")) && len(r.commands) == 0; size > limit && !refused || size == limit && r.failure != "" {
					n.T.Errorf("%d bytes (limit %d): got %q and %d commands", size, limit, r.failure, len(r.commands))
				}
			}
		}
	})
}
