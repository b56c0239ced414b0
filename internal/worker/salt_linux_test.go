package worker

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestPythonCreatesUnpredictableUUIDs(t *testing.T) {
	t.Parallel()
	checkUUIDs(t, start(t, `
from elasticcode import Socket, durable, this_call

@durable
async def token():
    first = str(this_call().uuid())
    await Socket("app.send").submit(first)
    return [first, str(this_call().uuid())]`))
}

func TestNodeJSCreatesUnpredictableUUIDs(t *testing.T) {
	t.Parallel()
	checkUUIDs(t, inNodeJS(t, `
const { call, uuid } = require("elasticcode")

exports.token = async () => {
  const first = uuid()
  await call("app.send", first)
  return [first, uuid()]
}`))
}

func checkUUIDs(t *testing.T, s *subject) {
	expect[Ready](s)
	// result runs a call with the same seed each time, and stores its salt as a partition would.
	result := func(runtime string, salt []byte, replays bool) string {
		j := newJournal(s, "token")
		j.run = func(w Work) *Done {
			w.Turn.Seed, w.Turn.Runtime, w.Turn.Salt = make([]byte, 16), runtime, salt
			done := s.execute(w)
			if reported := done.Changes.GetSalt(); len(reported) > 0 {
				if salt != nil || runtime == "" {
					t.Errorf("turn %d with the runtime %q has reported a salt", w.Turn.Turn.Number, runtime)
				}
				salt = reported[:len(reported)/2]
			}
			return done
		}
		if j.turn(); replays {
			j.tag = 0
		}
		done := j.turn(finished(1, "null"))
		if done.Outcome != messages.Outcome_OK {
			t.Fatal(summary(done))
		}
		return string(done.Result)
	}
	on070 := result("", nil, true)
	results := []string{on070, result(runnerSuffix, nil, true), result(runnerSuffix, nil, true), result(runnerSuffix, nil, false)}
	if len(slices.Compact(slices.Sorted(slices.Values(results)))) != len(results) {
		t.Errorf("the UUIDs follow from the seed: %q", results)
	}
	if again := result("", nil, false); again != on070 {
		t.Errorf("a round of 0.7.0: got %s, and then %s", on070, again)
	}
	salt := []byte(storedSalt)
	if first, rerun := result(runnerSuffix, salt, true), result(runnerSuffix, salt, false); first != rerun {
		t.Errorf("with a stored salt: got %s, and then %s", first, rerun)
	}
}
