package integration

import (
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func TestTableNeedsItsFeatureLevel(t *testing.T) {
	s := apitest.Serve(t)
	s.FeatureLevel = messages.LevelProjects - 1
	create := func(name string) error {
		p := &messages.Processor{Gitrepo: "https://example.org/" + name, Module: "pyfi.processors.sample"}
		_, err := s.Objects.Create(s.Within(), connect.NewRequest(&messages.CreateRequest{
			Object: &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: name, Spec: &messages.Object_Processor{Processor: p}}}))
		return err
	}
	if err := create("plain"); err != nil {
		t.Fatal(err)
	}
	if err := create("with-table"); err == nil || !strings.Contains(err.Error(), "[tool.elasticcode] in pyproject.toml") || !strings.Contains(err.Error(), "needs level 10") {
		t.Fatalf("below the level: %v", err)
	}
	s.FeatureLevel = messages.LevelProjects
	if err := create("with-table"); err != nil {
		t.Fatal(err)
	}
	if err := create("with-table-of-edition-3"); err == nil || !strings.Contains(err.Error(), "needs level 11") {
		t.Fatalf("below the level of edition 3: %v", err)
	}
	s.FeatureLevel = messages.LevelEdition3
	if err := create("with-table-of-edition-3"); err != nil {
		t.Fatal(err)
	}
}
