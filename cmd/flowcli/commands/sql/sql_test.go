package sql

import (
	"slices"
	"testing"
)

func TestColumnsOfOneNameGetDistinctKeys(t *testing.T) {
	if got := distinct([]string{"n", "n", "n_2", "n"}); !slices.Equal(got, []string{"n", "n_3", "n_2", "n_4"}) {
		t.Errorf("got %q", got)
	}
}
