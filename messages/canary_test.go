package messages

import (
	"fmt"
	"testing"
)

func TestParseCanary(t *testing.T) {
	for text, want := range map[string]string{"": "0 0s", "1%": "1 10m0s", "50%, 90s": "50 1m30s"} {
		if share, duration, err := ParseCanary(text); err != nil || fmt.Sprint(share, duration) != want {
			t.Errorf("%q: %d, %v, %v; want %s", text, share, duration, err, want)
		}
	}
	for _, text := range []string{"10", "0%", "51%", "-5%", "2.5%", "10%,", "10%,15", "10%,-1m", "10%,1m,1m", "1m"} {
		if _, _, err := ParseCanary(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

// The calls of a batch have consecutive IDs. The exact counts also show that the hash has not changed.
func TestCanaryTakesItsShareOfConsecutiveRuns(t *testing.T) {
	first, taken := NewCallID("batch", 1, 0), [2]int{}
	for i := range 1000 {
		for n := range taken {
			if (&CanaryRoute{Id: uint64(n + 1), Share: 10}).Takes("f", first.At(i)) {
				taken[n]++
			}
		}
	}
	if taken != [2]int{87, 90} {
		t.Errorf("two canaries took %v of 1000 runs", taken)
	}
}
