package calls

import "testing"

// The ranks are those of the exact binomial distribution.
func TestMedianHasTheIntervalOfTheSignTest(t *testing.T) {
	for n, want := range map[int]string{6: "3.500 (1.000 to 6.000)", 25: "13.000 (8.000 to 18.000)", 100: "50.500 (40.000 to 61.000)"} {
		var ranks []float64
		for i := range n {
			ranks = append(ranks, float64(n-i))
		}
		if got := medianText(ranks); got != want {
			t.Errorf("of %d: %s, want %s", n, got, want)
		}
	}
}
