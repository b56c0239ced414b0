package flownode

import (
	"bytes"
	"strings"
	"testing"
)

func TestVersionIsTheBuildIDOrElseTheContent(t *testing.T) {
	same := func(a, b string) bool {
		x, _ := hashExecutable(strings.NewReader(a))
		y, _ := hashExecutable(strings.NewReader(b))
		return bytes.Equal(x, y)
	}
	id := func(last string) string {
		return "\x00" + strings.Repeat(strings.Repeat("a", 20)+"/", 3) + strings.Repeat(last, 20) + "\x00"
	}
	padding := strings.Repeat("\x00", buildIDWindow)
	if !same(id("b")+"signed", id("b")) || same(id("b"), id("c")) || same(padding+"1", padding+"2") {
		t.Error("the hash does not follow the build ID, or the content of a program without one")
	}
}
