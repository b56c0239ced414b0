package integration

import (
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

func TestNewConnectionFunctionsNeedTheirFeatureLevel(t *testing.T) {
	s := apitest.Serve(t)
	s.RaiseLevel()
	s.Functions = catalog.Functions(catalog.HTTP)
	for level, want := range map[uint32][2]int{messages.LevelConnectionChecks - 1: {1, 5}, messages.LevelConnectionChecks: {2, 14}} {
		s.FeatureLevel = level
		p := &messages.Processor{Gitrepo: "builtin:http", Module: "pyfi.processors.sample"} // the fake source's only module
		found, err := s.Objects.Inspect(s.Within(), connect.NewRequest(&messages.InspectRequest{Processor: p}))
		if err != nil {
			t.Fatal(err)
		}
		if functions := found.Msg.Functions; len(functions) != want[0] || len(functions[0].Parameters) != want[1] {
			t.Errorf("level %d: got %v", level, functions)
		}
	}
}
