package checkers

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/sim/standin"
)

const (
	promiseForward   = "a live read never goes back"
	promiseConverges = "a live read shows the last change of its actor"
	promisePrivate   = "a result that depends on its caller reaches only that caller"
)

type viewedAccount struct{ processor, id string }

type subscriber struct {
	tenant string
	viewedAccount
}

// subscription is what a subscriber has seen.
type subscription struct {
	version  int64
	hasValue bool  // its latest result is no failure
	due      int64 // the highest version that anybody had read when its last request began
}

// checkViews checks the results of live reads against each other, and against the reads without the log.
func checkViews(h History) (broken []Violation) {
	all, highest := map[subscriber]*subscription{}, map[viewedAccount]int64{}
	for _, e := range h {
		f := strings.Fields(e.Line)
		if len(f) == 7 && f[0] == "viewed" {
			processor, _, _ := strings.Cut(f[3], ".")
			account := viewedAccount{processor, f[4]}
			highest[account] = max(highest[account], viewOf(f[6]).Version)
		}
		if len(f) < 4 || !isViewNote[f[0]] {
			continue
		}
		who := subscriber{f[1], viewedAccount{f[2], f[3]}}
		if all[who] == nil {
			all[who] = new(subscription)
		}
		report := func(promise, format string, args ...any) {
			prefix := fmt.Sprintf("subscriber %s of account %s of %s ", who.tenant, who.id, who.processor)
			broken = append(broken, Violation{promise, e.At, prefix + fmt.Sprintf(format, args...)})
		}
		switch s := all[who]; f[0] {
		case "shown":
			view := viewOf(strings.Join(f[4:], " "))
			if view.Version < s.version {
				report(promiseForward, "got version %d after version %d", view.Version, s.version)
			}
			if who.id == standin.PrivateAccount && view.Tenant != who.tenant {
				report(promisePrivate, "got the result of tenant %q", view.Tenant)
			}
			s.version, s.hasValue = view.Version, true
			highest[who.viewedAccount] = max(highest[who.viewedAccount], view.Version)
		case "unshown":
			s.hasValue = false
		case "settling":
			s.due = highest[who.viewedAccount]
		case "settled":
			if s.hasValue && s.version < s.due {
				report(promiseConverges, "stayed at version %d, although version %d had been read", s.version, s.due)
			}
		}
	}
	return broken
}

var isViewNote = map[string]bool{"shown": true, "unshown": true, "settling": true, "settled": true}

func viewOf(result string) (view standin.View) {
	_ = json.Unmarshal([]byte(result), &view) // any other result counts as version 0
	return view
}
