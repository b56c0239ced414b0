package build

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// engines are the supported container engines, in order of preference. They take the same
// arguments.
var engines = []string{"podman", "docker"}

// EngineTimeout is the timeout for querying an engine.
const EngineTimeout = 20 * time.Second

// Engine is a container engine of this node.
type Engine struct {
	Path string
	User string // the node's UID:GID inside a container
}

// FindEngine returns the first engine that responds. The docker program may be installed without a
// running daemon.
func FindEngine(ctx context.Context) (Engine, error) {
	var silent []string
	for _, name := range engines {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		out, err := Engine{Path: path}.Run(ctx, EngineTimeout, "info", "--format", "{{json .}}")
		if err != nil {
			silent = append(silent, fmt.Sprintf("%s is not responding: %v", name, err))
			continue
		}
		return Engine{path, userIn(name, out)}, nil
	}
	why := "this node has neither " + strings.Join(engines, " nor ") + " in its PATH"
	if len(silent) > 0 {
		why = strings.Join(silent, "; ")
	}
	return Engine{}, messages.Errorf(messages.NotFound, "find container engine", strings.Join(engines, ", "), "%s", why).
		WithHint("install podman or start docker on each node, or omit --use-container to run functions as processes")
}

// userIn returns the container user that can read the node's files: root with a rootless engine,
// and otherwise the node's own ID.
func userIn(name string, info []byte) string {
	if name == "docker" && !strings.Contains(string(info), "name=rootless") {
		return fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())
	}
	return "0:0"
}

// Run runs the engine and returns its output. An error includes the last line of stderr.
func (e Engine) Run(ctx context.Context, limit time.Duration, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no response within %v", limit))
	defer cancel()
	cmd := exec.CommandContext(ctx, e.Path, args...)
	cmd.Env = Environ(nil)
	cmd.WaitDelay = time.Second
	SetProcessGroup(cmd)
	out, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		if lines := strings.Split(strings.TrimSpace(string(exit.Stderr)), "\n"); lines[len(lines)-1] != "" {
			return nil, fmt.Errorf("%.500s", strings.TrimPrefix(lines[len(lines)-1], "Error: "))
		}
	}
	return out, err
}

// Pin resolves an image to its digest, since a tag can change over time and differ between nodes.
// An image that is already on this node is not pulled again.
func (e Engine) Pin(ctx context.Context, name string) (string, error) {
	found, err := e.image(ctx, name)
	if err != nil {
		if err := e.pull(ctx, name); err != nil {
			return "", messages.Errorf(messages.NotFound, "find image", name, "the image is not on this node, and %v", err).
				WithHint("push the image to a registry, or load it on each node and pass its ID as --container-image sha256:ID")
		}
		if found, err = e.image(ctx, name); err != nil {
			return "", messages.Errorf(messages.Unavailable, "find image", name, "%v", err)
		}
	}
	return found, nil
}

// isLocalImage reports whether a name is in no registry. Images that podman built are named localhost/NAME.
func isLocalImage(name string) bool {
	return strings.HasPrefix(name, "localhost/") || strings.HasPrefix(name, "sha256:")
}

// pull downloads an image.
func (e Engine) pull(ctx context.Context, name string) error {
	if isLocalImage(name) {
		return errors.New("an image whose name starts with localhost/ or sha256: cannot be pulled from a registry")
	}
	if _, err := e.Run(ctx, Timeout, "pull", "--quiet", name); err != nil {
		return fmt.Errorf("pulling the image failed: %w", err)
	}
	return nil
}

// image returns the digest of a local image.
func (e Engine) image(ctx context.Context, name string) (string, error) {
	out, err := e.Run(ctx, EngineTimeout, "image", "inspect", name)
	if err != nil {
		return "", err
	}
	var found []struct {
		ID          string `json:"Id"`
		RepoDigests []string
	}
	if err := json.Unmarshal(out, &found); err != nil || len(found) == 0 {
		return "", fmt.Errorf("cannot parse the output of %s for image %s: %v", e.Path, name, err)
	}
	bare, _, _ := strings.Cut(name, "@")
	if at := strings.LastIndex(bare, ":"); at > strings.LastIndex(bare, "/") {
		bare = bare[:at]
	}
	// An image may have several names. Saving and loading it keeps its ID but not its digests, so
	// those help only if other nodes can pull it.
	digests := slices.DeleteFunc(found[0].RepoDigests, func(d string) bool { return isLocalImage(d) || isLocalImage(name) })
	if at := slices.IndexFunc(digests, func(d string) bool { return strings.HasPrefix(d, bare+"@") }); at >= 0 {
		return digests[at], nil
	}
	if len(digests) > 0 {
		return digests[0], nil
	}
	return "sha256:" + strings.TrimPrefix(found[0].ID, "sha256:"), nil
}
