package selection

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestRunIsFoundInTwoScansAtAnyDepth(t *testing.T) {
	for _, childrenFirst := range []bool{false, true} {
		source, id := new(pagedSource), func(i int) messages.CallID { return messages.DeriveCallID("test", "", uint64(i), 1) }
		for i := range 10 {
			source.calls = append(source.calls, &messages.Erasable{Id: id(i).Bytes(), Tracking: id(0).Bytes(), Parents: [][]byte{id(i - 1).Bytes()}})
		}
		if childrenFirst {
			slices.Reverse(source.calls)
		}
		s, _ := Parse(kv.NewMap(), "export", &messages.EraseRequest{Ids: []string{id(2).String()}})
		s.Groups = []messages.GroupID{1}
		scans := 0
		err := s.FindCalls(t.Context(), Snapshots{source}, func() error { scans++; return nil })
		// There is one look-up, then five pages of the run, and at most four of children.
		if err != nil || len(s.Calls) != 8 || scans != 2 || source.count > 10 {
			t.Errorf("children first %t: %d calls, %d scans, %d queries, %v", childrenFirst, len(s.Calls), scans, source.count, err)
		}
	}
}

func TestRerunSelectsOnlyTheCallThatItRepaired(t *testing.T) {
	failed, parent := messages.DeriveCallID("test", "", 1, 1), messages.DeriveCallID("test", "", 2, 1)
	source := &pagedSource{calls: []*messages.Erasable{{Id: parent.Bytes()}, {Id: failed.Bytes()}, {Id: failed.Repaired().Bytes(), Parents: [][]byte{parent.Bytes(), failed.Bytes()}}}}
	s, _ := Parse(kv.NewMap(), "erase", &messages.EraseRequest{Ids: []string{failed.Repaired().String()}})
	s.Groups = []messages.GroupID{1}
	if err := s.FindCalls(t.Context(), source, nil); err != nil || len(s.Calls) != 2 || s.Calls[failed] == nil {
		t.Fatalf("got %v, %v", s.Calls, err)
	}
	source.calls[1] = &messages.Erasable{Id: failed.Bytes(), Ended: true}
	if err := s.FindCalls(t.Context(), source, nil); err != nil || !s.Calls[failed].Ended {
		t.Errorf("a second search has not updated the call: %v", err)
	}
}

func TestActorIsIdentifiedByProcessorClassAndID(t *testing.T) {
	class := cartClass()
	for _, s := range [][2]string{{"shop.Cart.add", "Cart.add"}, {"shop.Cart.pay", "Cart.pay"}, {"own.name", "Cart.add"}, {"shop.User.add", "User.add"}} {
		class.addSocket(&messages.Object{Id: s[0], Name: s[0], Spec: &messages.Object_Socket{Socket: &messages.Socket{Function: s[1]}}})
	}
	a := class.actor("1")
	if !slices.Equal(class.Prefixes, []string{"shop.Cart"}) || len(a.selectors()) != 2 || !a.Is(class, "1") || a.Is(class, "2") ||
		a.Is(&Class{Processor: class.Processor, Name: "User"}, "1") || a.Is(&Class{Processor: &messages.Object{Id: "q"}, Name: "Cart"}, "1") {
		t.Errorf("the class is %+v, and the selectors are %v", class, a.selectors())
	}
	for call, want := range map[*messages.Erasable]bool{{Key: "1", Socket: "own.name"}: true, {Key: "1", Name: "shop.Cart.removed"}: true,
		{Key: "2", Socket: "own.name"}: false, {Key: "1", Socket: "shop.User.add", Name: "shop.User.add"}: false} {
		if a.owns(call) != want {
			t.Errorf("owns %v: want %t", call, want)
		}
	}
}

func TestMemoryOfASearchIsLimited(t *testing.T) {
	source, id := new(pagedSource), func(i int) messages.CallID { return messages.DeriveCallID("test", "", uint64(i), 1) }
	for i := range 10 { // all but the first are unrelated calls of its run
		source.calls = append(source.calls, &messages.Erasable{Id: id(i).Bytes(), Tracking: id(0).Bytes(), Parents: [][]byte{id(-1).Bytes()}})
	}
	s, _ := Parse(kv.NewMap(), "export", &messages.EraseRequest{Ids: []string{id(0).String()}})
	s.Groups, s.kept = []messages.GroupID{1}, maxRelatives-3
	// There is one look-up, two pages of the run, and one page without it.
	if err := s.FindCalls(t.Context(), Snapshots{source}, nil); err != nil || len(s.Calls) != 1 || len(s.relatives[id(-1)]) != 3 || source.count != 4 {
		t.Errorf("%d calls, %d relatives, %d queries, %v", len(s.Calls), len(s.relatives[id(-1)]), source.count, err)
	}
	s.Calls = make(map[messages.CallID]*messages.Erasable, maxSelected+1)
	for excess, want := range []error{nil, messages.Invalid} {
		for next := (messages.CallID{}); len(s.Calls) < maxSelected+excess; s.Calls[next] = nil {
			binary.BigEndian.PutUint32(next[:], uint32(len(s.Calls)))
		}
		if err := s.checkSize(); !errors.Is(err, want) {
			t.Errorf("%d above the limit: %v", excess, err)
		}
	}
}

func TestASharedBatchSelectsNoDataOfItsOtherMembers(t *testing.T) {
	id := func(i int) messages.CallID { return messages.DeriveCallID("test", "", uint64(i), 1) }
	ada, bob, batch, mail := id(1), id(2), id(3), id(4)
	for _, c := range []struct {
		op          string
		named, want []messages.CallID
	}{
		{"export", []messages.CallID{ada}, []messages.CallID{ada}},
		{"erase", []messages.CallID{ada}, []messages.CallID{ada, batch}},
		{"export", []messages.CallID{ada, bob}, []messages.CallID{ada, bob, batch, mail}},
		{"erase", []messages.CallID{ada, bob}, []messages.CallID{ada, bob, batch, mail}},
		{"erase", []messages.CallID{batch}, []messages.CallID{batch, mail}},
	} {
		var source Source = &pagedSource{calls: []*messages.Erasable{{Id: ada.Bytes()}, {Id: bob.Bytes()},
			{Id: batch.Bytes(), Socket: messages.BatchSocket("shop.digest"), Parents: [][]byte{ada.Bytes(), bob.Bytes()}},
			{Id: mail.Bytes(), Parents: [][]byte{batch.Bytes()}}}}
		if c.op == "export" {
			source = Snapshots{source}
		}
		request := new(messages.EraseRequest)
		for _, named := range c.named {
			request.Ids = append(request.Ids, named.String())
		}
		s, _ := Parse(kv.NewMap(), c.op, request)
		s.Groups = []messages.GroupID{1}
		err := s.FindCalls(t.Context(), source, nil)
		if err != nil || len(s.Calls) != len(c.want) || slices.ContainsFunc(c.want, func(id messages.CallID) bool { return s.Calls[id] == nil }) {
			t.Errorf("%s %v: got %v, %v, want %v", c.op, c.named, s.Calls, err, c.want)
		}
	}
}
