package ingest

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func (w *world) survey(partition messages.GroupID, q *messages.PressureQuery) []*messages.Pressure {
	switch {
	case q.All && partition == remote:
		return w.backlogs
	case !q.All && partition == home:
		return []*messages.Pressure{{Socket: w.ancestor}}
	}
	return nil
}

func TestSourceWaitsWhileItsChildrenSaturateASocket(t *testing.T) {
	const reason = " has too many child calls waiting in socket remote.f"
	half := []*messages.Pressure{{Socket: id("remote.f"), Name: "remote.f"}}
	full := []*messages.Pressure{{Socket: id("remote.f"), Name: "remote.f", Saturated: true, Ancestors: [][]byte{messages.NewCallID("root", home, 0).Bytes()}}}
	for ancestor, blocked := range map[string]condition{"app.f": waiting("socket app.f" + reason), "events": waiting("queue events" + reason), "app.method": running} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream("kafka", "queue:events")
			w.ancestor = id(ancestor)
			w.start(s.pressure.children.run)
			w.step(s)
			equal(t, "surveys for an idle source", w.count("survey"), 0)
			for _, step := range []struct {
				backlogs []*messages.Pressure
				want     condition
			}{{half, running}, {full, blocked}, {half, blocked}, {nil, running}, {half, running}} {
				w.advance(2 * surveyInterval)
				w.backlogs = step.backlogs
				w.step(s, body("1"))
				w.deliver()
				w.advance(2 * surveyInterval)
				w.step(s)
				wantCondition(t, s, step.want)
			}
		})
	}
}
