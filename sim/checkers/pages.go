package checkers

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

const (
	promiseVisits = "after the faults an actor lists exactly the subjects of its open pages"
	promiseHooks  = "each subject's connect hook is followed by exactly one disconnect hook"
)

// openPage is what a page has received over its current WebSocket.
type openPage struct {
	visitor
	least   map[string]int               // by method: the count of its last value
	results map[string]*standin.RoomView // by method; nil before the first value and after an error
	opened  int                          // the highest count that anybody had seen when it was opened
}

// visitor is a subject in a room of standin.Lobby.
type visitor struct{ room, subject string }

// pages follows the notes of the clients of standin.Lobby.
type pages struct {
	at      int64
	open    map[string]*openPage // by name
	highest map[string]int       // by room: the highest count that a client has seen
	broken  []Violation
}

// checkPages checks the results that pages received over WebSockets.
func checkPages(h History) []Violation {
	all := &pages{open: map[string]*openPage{}, highest: map[string]int{}}
	for _, e := range h {
		all.at = e.At
		switch f := strings.SplitN(e.Line, " ", 4); f[0] {
		case "page-opens":
			all.open[f[1]] = &openPage{visitor{f[2], f[3]}, map[string]int{}, map[string]*standin.RoomView{}, all.highest[f[2]]}
		case "page-closes":
			delete(all.open, f[1])
		case "page-lacks":
			all.open[f[1]].results[f[2]] = nil
		case "page-sees":
			all.see(f[1], f[2], roomViewOf(f[3]))
		case "room-written":
			all.highest[f[1]] = max(all.highest[f[1]], roomViewOf(f[2]).Count)
		case "room-settled":
			all.settle(f[1], roomViewOf(f[2]))
		}
	}
	return all.broken
}

func (all *pages) report(promise, format string, args ...any) {
	all.broken = append(all.broken, Violation{promise, all.at, fmt.Sprintf(format, args...)})
}

func (all *pages) see(name, method string, view standin.RoomView) {
	p := all.open[name]
	if least := max(p.opened, p.least[method]); view.Count < least {
		all.report(promiseForward, "page %s got count %d from %s after count %d", name, view.Count, method, least)
	}
	if method == standin.PrivateView && view.Subject != p.subject {
		all.report(promisePrivate, "page %s of subject %s got the result of subject %q", name, p.subject, view.Subject)
	}
	p.least[method], p.results[method] = view.Count, &view
	all.highest[p.room] = max(all.highest[p.room], view.Count)
}

// settle compares a room's open pages with its view, long after its last change.
func (all *pages) settle(room string, want standin.RoomView) {
	subjects := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(all.open)) {
		p := all.open[name]
		if p.room != room {
			continue
		}
		subjects[p.subject] = true
		for _, method := range slices.Sorted(maps.Keys(p.results)) {
			if got := p.results[method]; got == nil || got.Count != want.Count || got.Commit != want.Commit || !slices.Equal(got.Here, want.Here) {
				all.report(promiseConverges, "page %s stayed at %+v from %s, although room %s has %+v", name, got, method, room, want)
			}
		}
	}
	if here := slices.Sorted(maps.Keys(subjects)); !slices.Equal(here, want.Here) {
		all.report(promiseVisits, "room %s lists %q, but has pages of %q", room, want.Here, here)
	}
}

func roomViewOf(result string) (view standin.RoomView) {
	_ = json.Unmarshal([]byte(result), &view) // any other result counts as an empty room
	return view
}

// checkHooks checks the hooks of standin.Lobby after all pages have left. The calls must be in the order of their ends.
func checkHooks(calls []*messages.Call, h History, at int64) (broken []Violation) {
	var visitors []visitor
	hooks, wasListed := map[visitor]string{}, map[visitor]bool{} // + is a connect hook, and - a disconnect hook
	add := func(v visitor, signs string) {
		if _, isKnown := hooks[v]; !isKnown {
			visitors = append(visitors, v)
		}
		hooks[v] += signs
	}
	signs := map[string]string{standin.Lobby().Socket(standin.OnConnect): "+", standin.Lobby().Socket(standin.OnDisconnect): "-"}
	for _, c := range calls {
		if sign := signs[c.Name]; sign != "" {
			add(visitor{c.MailboxKey, standin.Argument[string](c.Arguments, 1)}, sign)
		}
	}
	rooms, hadPage := map[string]string{}, map[visitor]bool{} // the first by page
	for _, e := range h {
		switch f := strings.SplitN(e.Line, " ", 4); f[0] {
		case "page-opens":
			rooms[f[1]], hadPage[visitor{f[2], f[3]}] = f[2], true
		case "page-sees":
			for _, subject := range roomViewOf(f[3]).Here {
				v := visitor{rooms[f[1]], subject}
				add(v, "")
				wasListed[v] = true
			}
		}
	}
	for _, v := range visitors {
		if got := hooks[v]; got != strings.Repeat("+-", len(got)/2) || got == "" && wasListed[v] || !hadPage[v] {
			broken = append(broken, Violation{promiseHooks, at, fmt.Sprintf("subject %s in room %s has the hooks %q; had a page: %t", v.subject, v.room, got, hadPage[v])})
		}
	}
	return broken
}
