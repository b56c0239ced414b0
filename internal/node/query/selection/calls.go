package selection

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/messages"
)

const (
	maxSelected  = 500_000
	maxRelatives = 100_000 // calls of the selected runs that are kept in memory
	maxParents   = 32_768  // in one scan
)

// FindCalls fills or updates Calls with the selected calls and their descendants. If check is not nil, it
// runs after each generation, and its error stops the search.
//
// No index leads from a call to its children, so each generation needs a scan of all partitions. To
// save scans, each one also returns the other calls of the parents' runs, which usually include all
// descendants. The search ends when a scan finds nothing new.
func (s *Selection) FindCalls(ctx context.Context, from Source, check func() error) error {
	s.source = from
	if err := s.findRoots(ctx); err != nil {
		return err
	}
	for len(s.unscanned) > 0 {
		n := min(len(s.unscanned), maxParents)
		parents := s.unscanned[:n]
		s.unscanned = s.unscanned[n:]
		err := s.findChildren(ctx, parents)
		if err == nil && check != nil {
			err = check()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Selection) findRoots(ctx context.Context) error {
	for named := s.Named; len(named) > 0; {
		if err := s.LookUp(ctx, named, s.add); err != nil {
			return err
		}
		for _, id := range named {
			if s.Calls[id] == nil { // retention may have dropped it before its children
				s.unscanned = append(s.unscanned, id)
			}
		}
		named = s.repairedBy(named)
	}
	q := &messages.ErasableQuery{Tag: s.tag}
	var owners []*Actor
	for _, a := range s.Actors {
		for _, selector := range a.selectors() {
			q.Actors, owners = append(q.Actors, selector), append(owners, a)
		}
	}
	if s.tag == "" && len(q.Actors) == 0 {
		return nil
	}
	err := Scan(ctx, s.source, s.Groups, q, func(_ messages.GroupID, page *messages.ErasablePage) error {
		for _, i := range page.Actors {
			owners[i].Found = true
		}
		for _, a := range s.Actors {
			a.Found = a.Found || slices.ContainsFunc(page.Calls, a.owns)
		}
		for _, c := range page.Calls {
			s.add(c)
		}
		return s.checkSize()
	})
	if i := slices.IndexFunc(s.Actors, func(a *Actor) bool { return a.Command == nil && !a.Found }); err == nil && i >= 0 {
		return messages.Errorf(messages.NotFound, s.op, "class "+s.Actors[i].Prefixes[0], "no such actor class").
			WithHint("an actor is PROCESSOR.CLASS/ID, such as shop.Cart/42")
	}
	return err
}

// repairedBy returns the failed calls that some selected calls have replaced in a repair. Their keys now
// lead to the reruns, so a user who looks one up sees only the rerun's ID.
func (s *Selection) repairedBy(ids []messages.CallID) (originals []messages.CallID) {
	for _, id := range ids {
		for _, parent := range s.Calls[id].GetParents() {
			if original := messages.CallIDFrom(parent); id.IsRepair() && original.Repaired() == id {
				originals = append(originals, original)
			}
		}
	}
	return originals
}

func (s *Selection) findChildren(ctx context.Context, parents []messages.CallID) error {
	q, wanted := new(messages.ErasableQuery), map[messages.CallID]bool{}
	var redriven []messages.CallID
	for _, id := range parents {
		q.Parents, wanted[id] = append(q.Parents, id.Bytes()), true
		if run := s.Calls[id].GetTracking(); len(run) > 0 && !s.runs[string(run)] {
			q.Runs, s.runs[string(run)] = append(q.Runs, run), true
		}
		if again := s.Calls[id].GetRedriven(); len(again) > 0 {
			redriven = append(redriven, messages.CallIDFrom(again))
		}
	}
	for group := range ByPartition(s.stored(parents), maxParents) { // a child may still be on its way
		if err := s.source.AwaitDelivery(ctx, group); err != nil {
			return err
		}
	}
	for _, group := range s.Groups { // its topic may then have postponed a message
		if err := s.source.AwaitPostponed(ctx, group); err != nil {
			return err
		}
	}
	if err := s.LookUp(ctx, redriven, s.add); err != nil {
		return err
	}
	isParent := func(id []byte) bool {
		parent := messages.CallIDFrom(id)
		return wanted[parent] || s.Calls[parent] != nil && !s.shared[parent]
	}
	return Scan(ctx, s.source, s.Groups, q, func(_ messages.GroupID, page *messages.ErasablePage) error {
		for _, c := range page.Calls {
			if slices.ContainsFunc(c.Parents, isParent) {
				s.addAll(c, true)
			} else if s.kept++; s.kept > maxRelatives {
				q.Runs = nil
			} else {
				for _, parent := range c.Parents {
					s.relatives[messages.CallIDFrom(parent)] = append(s.relatives[messages.CallIDFrom(parent)], c)
				}
			}
		}
		return s.checkSize()
	})
}

// add selects a call and its known descendants.
func (s *Selection) add(c *messages.Erasable) { s.addAll(c, false) }

// addAll is like add. isChild says that the call was found through one of its parents.
//
// A batch that also has unselected members holds their data too. So an export omits it, and an erasure
// deletes its record, but not the calls that it has sent.
func (s *Selection) addAll(first *messages.Erasable, isChild bool) {
	for queue := []*messages.Erasable{first}; len(queue) > 0; queue, isChild = queue[1:], true {
		c, id := queue[0], messages.CallIDFrom(queue[0].Id)
		isFollowed := s.Calls[id] != nil && !s.shared[id]
		if isFollowed && (s.Calls[id].Ended || s.source.Frozen()) {
			continue
		}
		if isChild && !isFollowed && s.hasOtherMembers(c) {
			if !s.source.Frozen() {
				s.Calls[id], s.shared[id] = c, true
			}
			continue
		}
		delete(s.shared, id)
		s.Calls[id], s.unscanned = c, append(s.unscanned, id)
		queue = append(queue, s.relatives[id]...)
		delete(s.relatives, id)
	}
}

// hasOtherMembers reports whether a call is a batch with a member that is not selected.
func (s *Selection) hasOtherMembers(c *messages.Erasable) bool {
	isBatch := messages.BatchedSocket(c.Socket) != c.Socket
	return isBatch && slices.ContainsFunc(c.Parents, func(member []byte) bool { return s.Calls[messages.CallIDFrom(member)] == nil })
}

// stored returns the IDs whose partitions exist.
func (s *Selection) stored(ids []messages.CallID) []messages.CallID {
	return slices.DeleteFunc(slices.Clone(ids), func(id messages.CallID) bool { return !slices.Contains(s.Groups, id.Partition()) })
}

// LookUp passes the calls that exist among some IDs to visit.
func (s *Selection) LookUp(ctx context.Context, ids []messages.CallID, visit func(*messages.Erasable)) error {
	for group, chunk := range ByPartition(s.stored(ids), maxIDs) {
		response, err := s.source.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Erasable{Erasable: &messages.ErasableQuery{Ids: chunk}}})
		if err != nil {
			return err
		}
		for _, c := range response.Erasable.Calls {
			visit(c)
		}
	}
	return nil
}

func (s *Selection) checkSize() error {
	if len(s.Calls) > maxSelected {
		return s.invalid("too many calls are selected (limit %d)", maxSelected).WithHint("%s some of the calls by ID first", s.op)
	}
	return nil
}
