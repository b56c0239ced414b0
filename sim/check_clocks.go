package sim

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

const promiseClocks = "no log follows a clock that is days wrong"

const (
	// mostAhead is how far a log's time may be ahead of the world's: two clocks that are
	// skewed at the same time are a majority of three.
	mostAhead = time.Minute
	// clocksSeen is for how long three nodes must have run until they know each other's clocks.
	clocksSeen = 10 * time.Second
)

// checkClocks looks for the first entry of a group whose time is far ahead. Of one or two
// clocks nobody can say which is wrong: those are not judged.
func checkClocks(all []done, h History) []Violation {
	d, ahead, found := firstAhead(all)
	if !found || d.at < int64(clocksSeen) || fewest(h, d.at-int64(clocksSeen), d.at) < leastVoters {
		return nil
	}
	return []Violation{{promiseClocks, d.at, fmt.Sprintf("an entry is stamped with a time that is %s ahead", ahead.Round(time.Second))}}
}

func firstAhead(all []done) (first done, ahead time.Duration, found bool) {
	for _, d := range all {
		if ahead := time.Duration(d.now)*time.Microsecond - time.Duration(epoch+d.at); ahead > mostAhead {
			return d, ahead, true
		}
	}
	return done{}, 0, false
}

// never is the moment of what has not happened.
const never int64 = math.MaxInt64

// withoutAged leaves out the records that were missed after a log had followed a wrong clock: by its
// time they were days old, and retention has dropped them.
func withoutAged(broken []Violation, leapt int64) []Violation {
	return slices.DeleteFunc(broken, func(v Violation) bool {
		switch v.Promise {
		case promiseAccepted, promiseRecords, promiseWorkflows, promisePlugs, promiseGates:
			return v.At >= leapt
		case promiseBackup, promiseRecovered: // a copy may be read long after it was asked for
			return leapt != never && (strings.HasSuffix(v.Detail, " is not in it") || strings.Contains(v.Detail, " is missing, "))
		}
		return false
	})
}

// fewest is how many nodes ran at least, all the time from one moment to another.
func fewest(h History, from, to int64) int {
	running := map[string]bool{}
	least := math.MaxInt
	for _, e := range h {
		if e.At > to {
			break
		}
		if e.At > from {
			least = min(least, len(running))
		}
		switch word, _, _ := strings.Cut(e.Line, " "); {
		case e.Machine == "clients" || e.Machine == "world":
		case word == "booted":
			running[e.Machine] = true
		case word == "killed" || word == "exited" || word == "stopped":
			delete(running, e.Machine)
		}
	}
	return min(least, len(running))
}
