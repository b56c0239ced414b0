package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// indexedShop has the classes Cart and Stock, the removed class Gone, and the class Secret, which the
// caller may not read. It logs its lookups.
type indexedShop struct {
	Actors
	Guard
	lookups []string
}

func (s *indexedShop) reading() *reading {
	r, sockets := newReading(Sources{Actors: s, Guard: s, Metrics: s}), new(objects)
	for _, class := range []string{"Cart", "Gone", "Secret", "Stock"} {
		sockets.all = append(sockets.all, &messages.Object{Name: "shop." + class + ".put",
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "shop", Function: class + ".put", Kind: messages.FunctionKind_FUNCTION_METHOD}}})
	}
	r.objects[kindSocket], r.objects[messages.Kind_KIND_PROCESSOR] = sockets, new(objects)
	return r
}

func (*indexedShop) Permits(_ context.Context, _ string, m proto.Message) (bool, error) {
	return m.(*messages.ListActorsRequest).Class != "shop.Secret", nil
}

func (*indexedShop) Sight(context.Context) (*messages.Sight, error) { return nil, nil }

func (*indexedShop) StoredRows(_, _ int64) func(context.Context, *messages.Object) ([]*metric.Row, error) {
	return func(context.Context, *messages.Object) ([]*metric.Row, error) { return []*metric.Row{{}}, nil }
}

func (*indexedShop) List(_ context.Context, r *connect.Request[messages.ListActorsRequest]) (*connect.Response[messages.ListActorsResponse], error) {
	indexes := []*messages.IndexInfo{{Attribute: "n"}}
	switch r.Msg.Class {
	case "shop.Gone":
		return nil, messages.NotFound
	case "shop.Stock":
		indexes = []*messages.IndexInfo{{Attribute: "old", Undeclared: true}, {Attribute: "broken", Problem: "x"}, {Attribute: "dead", Undeclared: true, Problem: "x"}}
	}
	return connect.NewResponse(&messages.ListActorsResponse{Indexes: indexes}), nil
}

// Find returns one actor on each page. Only the index "long" has a second page.
func (s *indexedShop) Find(_ context.Context, r *connect.Request[messages.FindActorsRequest]) (*connect.Response[messages.ListActorsResponse], error) {
	w, page := r.Msg.Where, &messages.ListActorsResponse{Actors: []*messages.ActorInfo{{IndexValue: "1"}}}
	lookup := r.Msg.Class[len("shop."):] + "." + w.Attribute
	if w.Equals != "" {
		lookup += "=" + w.Equals
	}
	if w.Start+w.Stop != "" {
		lookup += "[" + w.Start + "," + w.Stop + "]"
	}
	if r.Msg.PageToken != "" {
		lookup += fmt.Sprint("+", r.Msg.Rows)
	} else if w.Attribute == "long" {
		page.NextPageToken = "next"
	}
	if s.lookups = append(s.lookups, lookup); !w.AsStored || len(s.lookups) > 10 {
		return nil, errors.New("the lookup converts values, or repeats itself")
	}
	return connect.NewResponse(page), nil
}

func drain(rows Rows, err error) error {
	for row := any(true); row != nil && err == nil; {
		row, err = rows()
	}
	return err
}

func TestIndexTableReadsOnlyWhatItsConditionsSelect(t *testing.T) {
	type all = []Condition
	is := func(column, value string) Condition { return Condition{column, Equal, value, true} }
	value := func(is Takes, value string) Condition { return Condition{"value", is, value, false} }
	cart := is("class", "shop.Cart")
	for _, test := range []struct {
		conditions []Condition
		want       string
	}{
		{nil, "Cart.n Stock.old Stock.broken"},
		{all{cart}, "Cart.n"},
		{all{is("attribute", "dead")}, "Stock.dead"},
		{all{cart, is("attribute", "none"), value(Equal, "1")}, "Cart.none=1"}, // so that the lookup reports the mistake
		{all{cart, {"attribute", Equal, "none", false}}, ""},
		{all{cart, is("attribute", "long")}, "Cart.long Cart.long+1000"},
		{all{cart, value(Equal, "2"), value(AtLeast, "1")}, "Cart.n=2"},
		{all{cart, value(AtLeast, "1"), value(AtMost, "2")}, "Cart.n[1,2]"},
		{all{cart, value(AtLeast, `"a"`)}, `Cart.n["a",]`},
		{all{cart, value(AtLeast, "1"), value(AtMost, `"a"`)}, `Cart.n[1,] Cart.n["","a"]`},
	} {
		s := new(indexedShop)
		err := drain(s.reading().openActorIndex(t.Context(), &Query{Conditions: test.conditions}))
		if got := strings.Join(s.lookups, " "); err != nil || got != test.want {
			t.Errorf("%v: got %q and %v, want %q", test.conditions, got, err, test.want)
		}
	}

	for _, q := range []*Query{{}, {Conditions: all{cart}, Order: Ascending}} { // neither needs sorting
		s := new(indexedShop)
		if _, err := s.reading().openActorIndex(t.Context(), q); err != nil || len(s.lookups) > 0 {
			t.Errorf("%v has read %q in advance: %v", q, s.lookups, err)
		}
	}
}

func TestIndexEntriesAndMetricsCountTowardTheReadLimit(t *testing.T) {
	for _, order := range []Order{AnyOrder, Ascending} {
		for name, hint := range map[string]string{"actor_index": "narrow the range of value", "metric": "socket = 'NAME'"} {
			r := new(indexedShop).reading()
			r.read = MostRead - 1
			all := r.tables()
			table := all[slices.IndexFunc(all, func(t *Table) bool { return t.Name == name })]
			if err := drain(table.Open(t.Context(), &Query{Order: order})); !errors.Is(err, messages.Exhausted) || !strings.Contains(messages.InfoOf(err).Hint, hint) {
				t.Errorf("%s in order %d: got %v, want the hint %q", name, order, err, hint)
			}
		}
	}
}
