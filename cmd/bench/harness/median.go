package harness

import "slices"

// MedianRounds is the number of values that MedianRound takes.
const MedianRounds = 3

func MedianOf(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func MedianRound(rounds [MedianRounds]float64) float64 {
	slices.Sort(rounds[:])
	return rounds[MedianRounds/2]
}
