package move

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// actorKeys declares what a move does with each store key that contains a keyed.ID. An entry is a file below the
// package partition, and the prefix that it passes to StoreKey.
var actorKeys = map[string]string{
	"state/actor/state.go states":           "travels",
	"state/actor/blobs.go states":           "travels, and the new owner takes over the state's blobs",
	"state/actor/state.go expiries":         "travels as MovedActor.active",
	"state/actor/state.go reminders":        "travels, and the new owner creates the calls again",
	"state/storedmap/storedmap.go heads":    "travels with the entries",
	"state/keyed/key.go records":            "only the pause travels, because an actor leaves without calls",
	"state/actor/state.go delays":           "stays: the delayed calls are relayed, and counted by the new owner",
	"state/actor/feed.go feeds":             "travels with the notifications, but a deletion stays, where watchers ask for it",
	"state/actor/visits.go visits":          "travels as MovedActor.visits",
	"state/actor/visits.go serverPrefix(":   "the index of the visits, which the new owner builds again",
	`state/actor/visits.go ""`:              "stays: the time of an erasure, under a short hash",
	"state/keyed/queue.go queues":           "stays: it is empty when an actor leaves",
	"state/keyed/key.go results":            "stays: a method has no cache",
	`state/storedmap/transfer.go ""`:        "stays: the staged maps expire, and the import must be repeated",
	`state/actor/ids.go ""`:                 "is not stored",
	`actordata/notifications.go ""`:         "is not stored",
	`actor_data.go ""`:                      "is not stored",
	`calls/actors.go ""`:                    "the timer of the expiry, which the new owner sets again",
	`calls/permits.go ""`:                   "stays: an actor has no rate, debounce or cache that needs a timer",
	"actordata/notifications.go timer.Seq(": "stays: the timer forgets the feed's deletion",
}

func TestEveryKeyOfAnActorDeclaresWhetherItTravels(t *testing.T) {
	storeKey, sources, found := regexp.MustCompile(`\.StoreKey\(("[^"]*"|[\w.]+\(?)`), os.DirFS(filepath.Join("..", "..")), map[string]bool{}
	err := fs.WalkDir(sources, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(sources, path)
		for _, match := range storeKey.FindAllSubmatch(text, -1) {
			found[path+" "+string(match[1])] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	delete(found, "state/keyed/key.go prefix") // Scan takes the prefix of another entry
	for key := range found {
		if actorKeys[key] == "" {
			t.Errorf("actorKeys lacks %s; make moves/departures.go send it with its actor, or declare why it stays", key)
		}
	}
	for key := range actorKeys {
		if !found[key] {
			t.Errorf("actorKeys has %s, which no longer exists", key)
		}
	}
}
