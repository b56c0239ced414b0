// Package batch counts the answers to requests that go together, each of which has one: of several that
// come, because a node failed or whoever asked gave up, the first counts.
package batch

// Answers notes which requests of a batch have theirs. It has no lock: its owner does.
type Answers struct {
	given []bool // by number
	left  int    // without an answer
}

// To makes the notes for a batch of n requests.
func To(n int) Answers { return Answers{given: make([]bool, n), left: n} }

// Add makes the batch one larger, and gives the number of the new request.
func (a *Answers) Add() int {
	a.given = append(a.given, false)
	a.left++
	return len(a.given) - 1
}

// Give says whether this is the first answer to a request, which is the one that counts.
func (a *Answers) Give(i int) bool {
	if a.given[i] {
		return false
	}
	a.given[i] = true
	a.left--
	return true
}

// Left is how many requests have no answer yet.
func (a *Answers) Left() int { return a.left }
