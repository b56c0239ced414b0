package code

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

// An image name always has exactly one tag.
func TestImagesAreNamedWithTheirVersion(t *testing.T) {
	for _, c := range []struct{ image, version, language, want string }{
		{"", "", messages.Python, "python:3"},
		{"", "3.12-slim", messages.Python, "python:3.12-slim"},
		{"", "22", messages.NodeJS, "node:22"},
		{"", "", messages.Shell, "python:3"},
		{"shop/orders", "", messages.NodeJS, "shop/orders"},
		{"shop/orders", "7", messages.NodeJS, "shop/orders:7"},
		{"shop/orders:6", "7", messages.NodeJS, "shop/orders:6"},
		{"shop/orders@sha256:aa", "7", messages.NodeJS, "shop/orders@sha256:aa"},
		{"sha256:aa", "7", messages.NodeJS, "sha256:aa"},
		{"registry:5000/orders", "7", messages.NodeJS, "registry:5000/orders:7"},
	} {
		if got := imageOf(&messages.Processor{ContainerImage: c.image, ContainerVersion: c.version}, c.language); got != c.want {
			t.Errorf("image %q, version %q in %s: %s; want %s", c.image, c.version, c.language, got, c.want)
		}
	}
}
