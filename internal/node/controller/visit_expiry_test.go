package controller

import (
	"slices"
	"testing"
	"time"
)

func TestVisitsEndAfterASilenceOrARestart(t *testing.T) {
	var silences visitSilences
	for _, round := range []struct {
		second         int64
		servers, names []string
		gone           []string
	}{
		{0, []string{"a/1", "b/1", "c/1"}, []string{"", "", ""}, nil},
		{10, []string{"a/1", "b/1"}, []string{"", "b/1"}, nil}, // this node no longer leads the partition of c
		{14, []string{"a/1", "b/1", "c/1"}, []string{"", "", ""}, nil},
		{15, []string{"a/1", "b/1", "c/1"}, []string{"", "", ""}, []string{"a/1"}},
		{16, []string{"b/1", "c/1"}, []string{"b/2", ""}, nil},
		{28, []string{"b/1", "c/1"}, []string{"b/2", ""}, nil},
		{29, []string{"b/1", "c/1"}, []string{"b/2", ""}, []string{"b/1", "c/1"}},
	} {
		now := time.Unix(round.second, 0)
		if gone := silences.gone(round.servers, round.names, now, now); !slices.Equal(gone, round.gone) {
			t.Errorf("at second %d, the visits of %v end, want %v", round.second, gone, round.gone)
		}
	}
}
