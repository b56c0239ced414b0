package letters

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
)

// patchConcurrency limits the letters changed concurrently.
const patchConcurrency = 16

// PatchDead changes named arguments of many letters independently. A letter is unchanged if its
// function does not accept the result. Other arguments are preserved exactly.
func (s *Service) PatchDead(ctx context.Context, request *connect.Request[messages.PatchDeadRequest]) (*connect.Response[messages.PatchDeadResponse], error) {
	const op, subject = "edit", "dead letters"
	m := request.Msg
	switch {
	case len(m.Ids) == 0 || len(m.Ids) > messages.MaxDead:
		return nil, messages.Errorf(messages.Invalid, op, subject, "the request selects %d dead letters, but must select 1 to %d", len(m.Ids), messages.MaxDead)
	case len(m.Set)+len(m.Unset) == 0:
		return nil, messages.Errorf(messages.Invalid, op, subject, "nothing to change: the request does not set or unset any argument")
	}
	if err := s.calls.Blobs.Importer(ctx).Map(m.Set).Err(); err != nil {
		return nil, err
	}
	set, err := spread.Named(m.Set, nil)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, subject, "%v", err).WithHint("values must be JSON, so strings need quotes")
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	response := &messages.PatchDeadResponse{Patched: make([]*messages.PatchedDead, len(m.Ids))}
	edited := make([]audited, len(m.Ids))
	var working errgroup.Group
	working.SetLimit(patchConcurrency)
	for i, id := range m.Ids {
		working.Go(func() error {
			response.Patched[i] = &messages.PatchedDead{Id: id}
			letter, err := s.deadLetter(bounded, op, id)
			if err == nil {
				err = s.patch(bounded, op, id, letter, set, m.Unset, m.DryRun)
			}
			if err != nil {
				response.Patched[i].Error = rpc.InfoOf(bounded, rpc.Annotate(ctx, err, op, "dead letter "+id))
			} else if !m.DryRun {
				edited[i] = auditedOf(letter)
			}
			return nil
		})
	}
	_ = working.Wait() // errors are reported in the response
	return rpc.Respond(response, rpc.Annotate(ctx, s.recordEdits(ctx, edited...), op, subject))
}

func (s *Service) patch(ctx context.Context, op, id string, letter *messages.DeadLetter, set []*messages.NamedValue, unset []string, dry bool) error {
	if letter.Message {
		return messages.Errorf(messages.Invalid, op, "dead letter "+id, "cannot edit arguments: this dead letter is an undelivered message, not a function call").WithHint("edit this dead letter separately, and replace its whole value with --data")
	}
	to, err := s.sockets.Find(ctx, op, letter.Call.Socket)
	if err != nil {
		return err
	}
	edit := &messages.EditDead{Id: letter.Call.Id}
	if edit.Arguments, err = patched(letter.Call.GetArguments(), to.ParameterNames(), set, unset); err != nil {
		return messages.Errorf(messages.Invalid, op, "dead letter "+id, "%v", err)
	}
	if edit.Arguments, err = s.checkEdit(ctx, op, to, letter.Call.GetArguments(), edit.Arguments, ""); err != nil || dry {
		return err
	}
	group := messages.CallIDFrom(edit.Id).Partition()
	if err := s.cluster.Stow(ctx, group, messages.MaxInline, true, edit.Arguments.Places()); err != nil {
		return err
	}
	_, err = s.change(ctx, group, edit)
	return err
}

// patched returns the arguments with some changed in place, by position or by name. Positional
// arguments after a removed one become named arguments.
func patched(old *messages.Arguments, parameters []string, set []*messages.NamedValue, unset []string) (*messages.Arguments, error) {
	named := map[string][]byte{}
	for _, v := range old.GetNamed() {
		named[v.Name] = v.Value
	}
	positional := slices.Clone(old.GetPositional())
	known := parameters[:min(len(parameters), len(positional))]
	if at := slices.IndexFunc(known, func(name string) bool { return slices.Contains(unset, name) }); at >= 0 {
		if len(positional) > len(parameters) {
			return nil, fmt.Errorf("cannot remove argument %s: the call also passes extra positional arguments (*args), which would shift into its place", known[at])
		}
		for i, name := range known[at:] {
			named[name] = positional[at+i]
		}
		positional, known = positional[:at], known[:at]
	}
	for _, name := range unset {
		delete(named, name)
	}
	for _, v := range set {
		if at := slices.Index(known, v.Name); at >= 0 {
			positional[at] = v.Value
		} else {
			named[v.Name] = v.Value
		}
	}
	fresh := &messages.Arguments{Positional: positional}
	for _, name := range slices.Sorted(maps.Keys(named)) {
		fresh.Named = append(fresh.Named, &messages.NamedValue{Name: name, Value: named[name]})
	}
	return fresh, nil
}
