package container

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// RemovalLimit is the timeout of Remove.
const RemovalLimit = 20 * time.Second

// Remove kills a container, and removes it with its anonymous volumes. A missing container is no error.
func Remove(ctx context.Context, engine, name string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, RemovalLimit, fmt.Errorf("no response within %v", RemovalLimit))
	defer cancel()
	remove := exec.CommandContext(ctx, engine, "rm", "--force", "--volumes", name)
	remove.WaitDelay = time.Second
	out, err := remove.CombinedOutput()
	if err == nil || strings.Contains(strings.ToLower(string(out)), "no such container") {
		return nil
	}
	return fmt.Errorf("cannot remove container %s: %s", name, cmp.Or(Reason(string(out)), cmp.Or(context.Cause(ctx), err).Error()))
}
