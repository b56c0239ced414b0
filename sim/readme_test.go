//go:build e2e

package sim

import (
	"os"
	"os/exec"
	"regexp"
	"testing"
)

func TestTheReadmesSeedPasses(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	command := regexp.MustCompile(`(?m)^bin/sim run .*`).Find(readme)
	if command == nil {
		t.Fatalf("the README runs no seed: %v", err)
	}
	c := exec.CommandContext(t.Context(), "sh", "-c", string(command))
	c.Dir = ".."
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}
