package flow_test

import (
	"log"
	"slices"
	"testing"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

// exampleT stands in for the *testing.T that an example lacks.
type exampleT struct {
	testing.TB
	cleanups []func()
}

func (*exampleT) Helper()                           {}
func (*exampleT) Failed() bool                      { return false }
func (*exampleT) Error(args ...any)                 { log.Panic(args...) }
func (*exampleT) Fatalf(format string, args ...any) { log.Panicf(format, args...) }
func (t *exampleT) Cleanup(f func())                { t.cleanups = append(t.cleanups, f) }

func startExample(handlers ...flow.Handler) (node *flowtest.Node, stop func()) {
	t := new(exampleT)
	return flowtest.Start(t, handlers...), func() {
		for _, f := range slices.Backward(t.cleanups) {
			f()
		}
	}
}
