package metric

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestBucketsAreContiguous(t *testing.T) {
	for bucket := range bucketCount - 1 {
		if bound := upperBound(bucket); bound < math.MaxInt64 && (bucketOf(bound) != bucket || bucketOf(bound+1) != bucket+1) {
			t.Errorf("bucket %d ends at %d, but that is in bucket %d and the next time in %d", bucket, bound, bucketOf(bound), bucketOf(bound+1))
		}
	}
	if got := bucketOf(math.MaxInt64); got != bucketCount-1 {
		t.Errorf("the longest time is in bucket %d, want %d", got, bucketCount-1)
	}
}

func TestQuantilesOfMergedHistogramsAreWithinTheError(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 40))
		median, spread := rng.Float64()*20, rng.Float64()*3
		var times []float64
		var parts [3]Histogram
		for range 1 + rng.IntN(500) {
			micros := int64(math.Exp(median + spread*rng.NormFloat64()))
			parts[rng.IntN(len(parts))].Observe(micros)
			times = append(times, float64(micros))
		}
		var sum Histogram
		for i := range parts {
			decoded, err := DecodeHistogram(parts[i].Append(nil))
			if err != nil || !reflect.DeepEqual(decoded, parts[i]) {
				t.Fatalf("seed %d: %+v was decoded as %+v, %v", seed, parts[i], decoded, err)
			}
			sum.Add(&decoded)
		}
		slices.Sort(times)
		for _, q := range []float64{0, 0.5, 0.95, 0.99, 1} {
			want := times[max(0, int(math.Ceil(q*float64(len(times))))-1)]
			if got := float64(sum.Quantile(q)); math.Abs(got-want) > want/16 {
				t.Fatalf("seed %d: quantile %v of %d times is %v, want %v", seed, q, len(times), got, want)
			}
		}
	}
}

func TestDecodeHistogramRejectsInvalidInput(t *testing.T) {
	for _, b := range [][]byte{nil, {2, 0, 0, 0, 2}, {0xff, 0xff, 0xff, 0x7f, 0}, {1, 0xff, 0x7f, 0, 0, 2}, {2, 0, 0, 0, 3, 2}} {
		if h, err := DecodeHistogram(b); err == nil {
			t.Errorf("%v was decoded as %+v", b, h)
		}
	}
}

// Each series gets one call every ten minutes for 40 days. The rows are then compacted in small steps.
func TestPressureCostsResolutionButNoCalls(t *testing.T) {
	const start, now, calls = 2900 * Week, 2900*Week + 40*Day, uint64(40 * Day / (10 * Minute))
	for _, c := range []struct {
		bytes   uint64 // of other series
		maxRows int
		longest int64
	}{{0, 2*24*6 + 38*24 + 6, Hour}, {SoftLimit + 1, 12*6 + 30*24 + 10 + 30, Day}, {2 * SoftLimit, 6 + 24 + 14 + 5, Week}} {
		tx, store, heads := kv.NewOverlay(kv.NewMap()), Store{}, map[uint32]*Head{1: {}, 2: {}}
		for series, h := range heads {
			for at := start; at < now; at += 10 * Minute {
				store.Roll(tx, series, h, at)
				h.Open.Succeeded++
			}
		}
		store.Bytes += c.bytes
		pass := Compaction{Pressure: store.Pressure()}
		for !store.Compact(tx, &pass, now, 100, func(uint32) bool { return false }) {
		}
		store.Bytes -= c.bytes
		if err := store.Check(tx, heads); err != nil {
			t.Fatal(err)
		}
		for series, h := range heads {
			var rows int
			var counted uint64
			var longest int64
			for row := range h.Rows(tx, series, 0, now) {
				rows, counted, longest = rows+1, counted+row.Succeeded, max(longest, row.Length)
			}
			if counted != calls || rows > c.maxRows || longest != c.longest {
				t.Errorf("at pressure %d: %d calls in %d rows of up to %d minutes, want %d calls in at most %d rows of up to %d minutes",
					pass.Pressure, counted, rows, longest/Minute, calls, c.maxRows, c.longest/Minute)
			}
		}
	}
}

func TestNewSeriesOfStepsReplaceOnlyIdleNames(t *testing.T) {
	store := kv.NewMap()
	first := newStepSeries(store)
	store.Set([]byte(stepCounter), []byte{0xff, 0xff, 0xff, 0xff})
	if next := newStepSeries(store); !IsStep(first) || next != first+1 {
		t.Errorf("the numbers are %d and %d", first, next)
	}

	open := func(name string, now int64) string {
		s, _ := OpenStep(store, 1, name, now)
		s.Open = Row{Start: now, Length: Minute}
		s.Save(store)
		return s.Name
	}
	for i := range messages.MaxMeasuredSteps {
		open(fmt.Sprint(i), 0)
	}
	idle := Minute + stepIdle
	// The shared series has the empty name. It is never replaced.
	if got := []string{open("a", idle-Minute), open("b", idle)}; !slices.Equal(got, []string{"", "b"}) {
		t.Errorf("the series are %q", got)
	}
	for _, s := range Steps(store, 1)[1:] {
		open(s.Name, 3*Week)
	}
	if got := open("d", 3*Week); got != "" {
		t.Errorf("while all names are in use, a step gets the series %q", got)
	}
}
