package selection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

var errInjected = errors.New("injected failure")

// pagedSource serves calls and actors in pages of two. Its operation number failAt fails.
type pagedSource struct {
	calls         []*messages.Erasable
	tagged        map[*messages.Erasable]bool
	actors        []string // sorted
	count, failAt int
}

func (p *pagedSource) step() error {
	if p.count++; p.count == p.failAt {
		return errInjected
	}
	return nil
}

func (p *pagedSource) Frozen() bool                                           { return false }
func (p *pagedSource) AwaitPostponed(context.Context, messages.GroupID) error { return p.step() }
func (p *pagedSource) AwaitDelivery(context.Context, messages.GroupID) error  { return p.step() }

func (p *pagedSource) Query(_ context.Context, group messages.GroupID, r *messages.QueryRequest) (*messages.QueryResponse, error) {
	if err := p.step(); err != nil {
		return nil, err
	}
	if q := r.GetErasable(); q != nil {
		return &messages.QueryResponse{Erasable: p.callPage(group, q)}, nil
	}
	if q := r.GetActorData(); q != nil {
		return &messages.QueryResponse{ActorData: p.actorPage(q)}, nil
	}
	// A filter selects all actors except the first, in pages of three.
	from, _ := strconv.Atoi(r.GetActors().PageToken)
	page := new(messages.ListActorsResponse)
	for i, id := range p.actors[1+from:] {
		if i == 3 {
			page.NextPageToken = strconv.Itoa(from + i)
			break
		}
		page.Actors = append(page.Actors, &messages.ActorInfo{ActorId: id})
	}
	return &messages.QueryResponse{Actors: page}, nil
}

func intersect(a [][]byte, b ...[]byte) bool {
	return slices.ContainsFunc(a, func(x []byte) bool {
		return slices.ContainsFunc(b, func(y []byte) bool { return slices.Equal(x, y) })
	})
}

func (p *pagedSource) callPage(group messages.GroupID, q *messages.ErasableQuery) *messages.ErasablePage {
	page := new(messages.ErasablePage)
	from, _ := strconv.Atoi(string(q.From))
	for i, c := range p.calls[from:] {
		if len(page.Calls) == 2 && q.Ids == nil {
			page.Next = []byte(strconv.Itoa(from + i))
			break
		}
		matches := intersect(q.Ids, c.Id) || intersect(q.Parents, c.Parents...) || intersect(q.Runs, c.Tracking) || q.Tag != "" && p.tagged[c] ||
			slices.ContainsFunc(q.Actors, func(a *messages.EraseActor) bool { return a.ActorId == c.Key && a.Class+".add" == c.Name })
		if matches && messages.CallIDFrom(c.Id).Partition() == group {
			page.Calls = append(page.Calls, c)
		}
	}
	return page
}

// actorPage always ends a page within the maps of its last actor.
func (p *pagedSource) actorPage(q *messages.ActorDataQuery) *messages.ActorDataPage {
	ids := q.ActorIds
	if q.EntriesFrom != nil {
		return &messages.ActorDataPage{Actors: []*messages.ActorData{{ActorId: ids[0]}}}
	}
	if ids == nil {
		ids = p.actors[slices.Index(p.actors, q.GetAfter())+1:]
	}
	page := &messages.ActorDataPage{Last: len(ids) <= 2, NextEntry: []byte("next")}
	for i, id := range ids[:min(2, len(ids))] {
		state := []byte("{}")
		if q.States != nil {
			state = q.States[i]
		}
		page.Actors = append(page.Actors, &messages.ActorData{ActorId: id, State: state})
	}
	return page
}

// failEach repeats an operation that has just succeeded, and fails each of its steps in turn.
func (p *pagedSource) failEach(t *testing.T, operation func() error) {
	t.Helper()
	for i := range p.count {
		p.count, p.failAt = 0, i+1
		if err := operation(); !errors.Is(err, errInjected) {
			t.Fatalf("step %d failed, but the result is %v", p.failAt, err)
		}
	}
}

// randomForest returns calls, a request that selects some, and those calls with their descendants.
func randomForest(seed uint64) (*pagedSource, *messages.EraseRequest, map[messages.CallID]*messages.Erasable) {
	r := rand.New(rand.NewPCG(seed, 0))
	source, request := &pagedSource{tagged: map[*messages.Erasable]bool{}}, new(messages.EraseRequest)
	want := map[messages.CallID]*messages.Erasable{}
	var expired []*messages.Erasable
	for i := range 30 {
		id := messages.DeriveCallID("test", "", uint64(i), messages.GroupID(1+r.IntN(3)))
		c := &messages.Erasable{Id: id.Bytes(), Tracking: id.Bytes(), Ended: true, Name: "shop.Cart.add", Key: strconv.Itoa(i)}
		if i > 0 && r.IntN(5) > 0 {
			parent := source.calls[r.IntN(i)]
			switch link := r.IntN(4); {
			case link == 0 && parent.Redriven == nil && !slices.Contains(expired, parent):
				parent.Redriven = c.Id
			case link == 1: // a child in another run
				c.Parents = [][]byte{parent.Id}
			default:
				c.Parents, c.Tracking = [][]byte{parent.Id}, parent.Tracking
			}
			if want[messages.CallIDFrom(parent.Id)] != nil {
				want[id] = c
			}
		}
		switch r.IntN(30) {
		case 0:
			expired = append(expired, c)
			fallthrough
		case 1:
			want[id], request.Ids = c, append(request.Ids, id.String())
		case 2:
			want[id], request.Tag, source.tagged[c] = c, "customer=1", true
		case 3:
			want[id], request.Actors = c, append(request.Actors, "shop.Cart/"+c.Key)
		}
		source.calls = append(source.calls, c)
	}
	source.calls = slices.DeleteFunc(source.calls, func(c *messages.Erasable) bool { return slices.Contains(expired, c) })
	maps.DeleteFunc(want, func(_ messages.CallID, c *messages.Erasable) bool { return slices.Contains(expired, c) })
	return source, request, want
}

func TestSelectionHasExactlyTheDescendantsOrFails(t *testing.T) {
	for seed := range uint64(40) {
		source, request, want := randomForest(seed)
		var s *Selection
		find := func() (err error) {
			if s, err = Parse(kv.NewMap(), "erase", request); err != nil {
				t.Fatal(err)
			}
			s.Groups = []messages.GroupID{1, 2, 3}
			return s.FindCalls(t.Context(), source, source.step)
		}
		if err := find(); err != nil || !maps.Equal(s.Calls, want) {
			t.Fatalf("seed %d: got %d calls and %v, want %d", seed, len(s.Calls), err, len(want))
		}
		source.failEach(t, find)
	}
}

func cartClass() *Class { return &Class{Processor: &messages.Object{Id: "p"}, Name: "Cart"} }

func TestActorsAreVisitedAcrossPagesOrFail(t *testing.T) {
	for want, read := range map[string]func(Querier, Visitor) error{
		"a{} b{} b c{} d{} d e{} e": func(q Querier, v Visitor) error { return cartClass().Scan(t.Context(), q, nil, v) },
		"b{} c{} c d{} d e{} e":     func(q Querier, v Visitor) error { return cartClass().Scan(t.Context(), q, &messages.ActorFilter{}, v) },
		"e1 a2 a c3 c": func(q Querier, v Visitor) error {
			return cartClass().Read(t.Context(), q, []string{"e", "a", "c"}, [][]byte{{'1'}, {'2'}, {'3'}}, v)
		},
	} {
		source := &pagedSource{actors: strings.Fields("a b c d e")}
		var got []string
		visit := func(a *messages.ActorData, _ int64) error {
			got = append(got, a.ActorId+string(a.State))
			return source.step()
		}
		if err := read(source, visit); err != nil || strings.Join(got, " ") != want {
			t.Fatalf("got %v and %v, want %s", got, err, want)
		}
		source.failEach(t, func() error { return read(source, visit) })
	}
}

func TestLimitsOfASelectionAreExact(t *testing.T) {
	id := messages.DeriveCallID("test", "", 0, 1).String()
	for excess, want := range []error{nil, messages.Invalid} {
		for name, request := range map[string]*messages.EraseRequest{
			"calls":    {Ids: slices.Repeat([]string{id}, maxIDs+excess)},
			"actors":   {Actors: slices.Repeat([]string{"shop.Cart/1"}, maxActors+excess)},
			"actor ID": {Actors: []string{"shop.Cart/" + strings.Repeat("x", messages.MaxMailboxKey+excess)}},
		} {
			if _, err := Parse(kv.NewMap(), "erase", request); !errors.Is(err, want) {
				t.Errorf("%s, %d above the limit: %v", name, excess, err)
			}
		}
		source := new(pagedSource)
		for i := range maxActors + excess {
			source.actors = append(source.actors, fmt.Sprintf("%04d", i))
		}
		s := &Selection{Class: cartClass(), Actors: []*Actor{cartClass().actor("0001")}}
		if err := s.AddClassActors(t.Context(), source); !errors.Is(err, want) || len(s.Actors) != maxActors {
			t.Fatalf("class, %d above the limit: got %d actors and %v", excess, len(s.Actors), err)
		}
		if s.Actors[0].selectors() == nil || s.Actors[1].selectors() == nil {
			t.Error("the calls of all actors should be selected")
		}
	}
}
