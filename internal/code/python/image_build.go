package python

import (
	"context"
	_ "embed" // for buildSupervisor
	"errors"
	"fmt"
	"os"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/messages"
)

// buildSupervisor is the first process of a build's container.
//
//go:embed image_build.py
var buildSupervisor string

// imageBuild is a run of pip in a container.
type imageBuild struct {
	engine      build.Engine
	container   *messages.Container // as for workers
	interpreter string
	arguments   []string

	output, checkout string   // the writable directory, and the read-only one
	workDir          string   // in one of those
	lock             *os.File // of output
	progress         func(string)
}

// buildInImage runs a build in a container that ends with the context or the node.
func (s *Installer) buildInImage(ctx context.Context, b imageBuild) error {
	// The directory's path also tells apart the nodes that share an engine.
	name := "flow-build-" + diskcache.Key(s.Node, b.output)
	remove := func() {
		_ = container.Remove(context.WithoutCancel(ctx), b.engine.Path, name) // the container also ends with its lifeline
	}
	remove() // a power cut can leave it

	// No other process inherits this lock, so the system releases it when the node dies.
	lifeline, err := s.Lock(ctx, name)
	if err != nil {
		return err
	}
	defer lifeline.Unlock()
	secrets, err := s.Secrets.EnvFile()
	if err = errors.Join(err, lifeline.File.Chmod(0o644)); err != nil {
		return err
	}
	apart := s.Isolation(b.output, []string{b.output}, []string{b.checkout})
	c, err := apart.Container(b.container)
	if err != nil {
		return err
	}
	if c.User == container.ImageUser {
		if err := s.giveToImageUser(ctx, b); err != nil {
			return err
		}
	}
	spec := s.ContainerSpec(ctx, c, name)
	spec.Program, spec.Dir, spec.Writable, spec.ReadOnly = b.interpreter, b.workDir, []string{b.output}, []string{b.checkout, lifeline.File.Name()}
	// Secrets go through a pipe. A file could outlive the node, and variables such as DOCKER_HOST would affect the engine.
	spec.Variables, spec.VariablesFromStdin = s.pipVariables(), secrets != ""
	argv := spec.Command(append([]string{"-c", buildSupervisor, lifeline.File.Name(), b.output}, b.arguments...)...)
	install := build.Command{Dir: b.output, Env: build.Environ(nil), Input: secrets, Lock: b.lock, Progress: b.progress, Mask: s.Secrets.Mask, Name: "pip", Argv: argv}
	if err := install.Run(ctx); err != nil {
		remove()
		return err
	}
	if c.User == container.ImageUser {
		return build.Chown(b.output, os.Getuid(), os.Getgid())
	}
	return apart.End()
}

// giveToImageUser makes the image's USER the owner of a build's output. Only the image can resolve that name.
func (s *Installer) giveToImageUser(ctx context.Context, b imageBuild) error {
	out, err := s.runScriptIn(ctx, b.engine, b.container, b.interpreter, "import os; print(os.getuid(), os.getgid())", nil)
	if err != nil {
		return err
	}
	var user, group int
	if _, err := fmt.Sscan(string(out), &user, &group); err != nil {
		return fmt.Errorf("cannot read the ID of the image's user: %w", err)
	}
	return build.Chown(b.output, user, group)
}
