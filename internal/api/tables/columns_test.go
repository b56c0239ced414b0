package tables

import (
	"math"
	"testing"
	"time"
)

func TestTimesHaveSixDecimals(t *testing.T) {
	for _, micros := range []int64{1, -1, 1e6, 1700000000000100, 1700000000999999, lastTime, math.MaxInt64, math.MinInt64} {
		if got, want := moment(micros).text(), time.UnixMicro(micros).UTC().Format(secondsLayout)+"Z"; got != want {
			t.Errorf("%d is %s, want %s", micros, got, want)
		}
	}
}
