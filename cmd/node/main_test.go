package main

import (
	"os"
	"testing"

	"github.com/elasticcode/flow/internal/node"
)

func TestMain(m *testing.M) {
	node.Dispatch()
	os.Exit(m.Run())
}
