package batch_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/conc/batch"
)

func TestFirstAnswerCounts(t *testing.T) {
	a := batch.To(1)
	if i := a.Add(); i != 1 || a.Left() != 2 {
		t.Fatalf("the second request has number %d, and %d are left", i, a.Left())
	}
	if !a.Give(1) || a.Give(1) || a.Left() != 1 {
		t.Errorf("an answer that came twice leaves %d", a.Left())
	}
	if !a.Give(0) || a.Left() != 0 {
		t.Errorf("all have answers, and %d are left", a.Left())
	}
}
