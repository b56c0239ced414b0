package messages

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

func TestResourcesAreParsedAndChecked(t *testing.T) {
	var many []string
	for i := range MaxResources + 1 {
		many = append(many, fmt.Sprintf("r%d=1", i))
	}
	for text, want := range map[string]string{
		"":                      "",
		" seat = 2, gpu=0.50 ,": "gpu=0.5,seat=2",
		"gpu=1024":              "gpu=1024",
		"gpu":                   "NAME=AMOUNT",
		"gpu=a100":              "NAME=AMOUNT",
		"gpu=-1":                "NAME=AMOUNT",
		"gpu=NaN":               "NAME=AMOUNT",
		"gpu=1,gpu=2":           "listed twice",
		"gpu=1025":              "limit 1024",
		"gpu=0":                 "0.001 for a processor",
		"gpu=1.5":               "fraction below 1",
		"GPU=1":                 "lowercase",
		"memory=1":              "reserved",
		strings.Join(many, ","): "limit 16",
	} {
		resources, err := ParseResources[float64](text)
		got := FormatResources(resources)
		if err != nil {
			got = err.Error()
		} else if refusal := CheckResources("add", "p", resources); refusal != nil {
			got = refusal.Error() + refusal.Hint
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	if _, err := ParseResources[uint32]("gpu=0.5"); err == nil {
		t.Error("a node can offer half a unit")
	}
	for _, amount := range []float64{math.NaN(), math.Inf(1), -1} {
		if CheckResources("add", "p", map[string]float64{"gpu": amount}) == nil {
			t.Errorf("the amount %v is accepted", amount)
		}
	}
}
