package project

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestANameAppliesOnlyToTheCodeOfItsTable(t *testing.T) {
	table, err := parse(PackageJSON, `{"elasticcode": {"name": "cafe", "app": "src/*.ts", "edition": 3}}`)
	if err != nil || ProcessorName(table, "src/*.ts") != "cafe" || ProcessorName(table, "jobs/*.ts") != "" || ProcessorName(nil, "") != "" {
		t.Fatalf("got %v, %v", table, err)
	}
	if err := NeedsUpgrade(table, messages.LevelProjectNames-1); Level(table) != messages.LevelProjectNames || !strings.Contains(err.Error(), "remove the key name") {
		t.Errorf("level %d: %v", Level(table), err)
	}
}
