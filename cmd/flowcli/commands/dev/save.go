package dev

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gofrs/flock"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/messages"
)

// spawn commits the working files and deploys them, if they have changed.
func (d *development) spawn(ctx context.Context) error {
	d.includeGoModules()
	lock := flock.New(filepath.Join(d.store, "lock")) // a dev with another prefix shares the repository
	defer lock.Close()
	_, err := lock.TryLockContext(ctx, readyPoll)
	if d.watcher.begin() && d.watcher.save != nil {
		d.running = ""
	}
	if err != nil {
		return err
	}
	p, err := d.save(ctx)
	if errors.Is(err, errNeedsUpload) {
		d.startUploads()
		p, err = d.save(ctx)
	}
	if ctx.Err() != nil || !d.needsCopy(p, err) {
		return err
	}
	d.planner.rejected = p.fingerprint
	if !p.save.Has(saves.Accepted) {
		d.say(d.describe(p, false))
	}
	watched := *d.watcher
	_, copyErr := d.save(ctx)
	if copyErr == nil || !p.save.Has(saves.Accepted) && err == nil {
		return copyErr
	}
	if d.planner.rejected, *d.watcher = "", watched; p.save.Has(saves.Accepted) {
		return err
	}
	return copyErr
}

// needsCopy reports whether a copy could do better than a save that was to run in place.
func (d *development) needsCopy(p plan, outcome error) bool {
	if p.save == nil || p.save.Commit == "" || errors.As(outcome, new(OtherCode)) {
		return false
	}
	if p.save.Sibling != "" {
		return false
	}
	if !p.save.Has(saves.Accepted) { // the node has used the commit, which may lack files
		mayBeTypo := outcome != nil && d.served && p.save.App == "" // a node parses a module before it accepts the save
		return !mayBeTypo && len(d.unlinkable(p.entry, true)) > len(d.unlinkable(p.entry, false))
	}
	if outcome == nil || p.save.Outside != "" || p.compiled {
		return false
	}
	missing := saves.MissingImport(outcome.Error())
	if missing == "" || missing[0] == '.' || missing[0] == '/' {
		return false
	}
	d.say(fmt.Sprintf("Trying a copy of your files, because %s lacks %s", p.environment.Location, missing))
	return true
}

// say prints how the code runs, unless that has not changed.
func (d *development) say(text string) {
	if text != "" && text != d.said {
		d.said = text
		d.c.Notef("%s", text)
	}
}

// save deploys the files once. The plan's save has a commit if it was published.
func (d *development) save(ctx context.Context) (p plan, err error) {
	table, err := project.At(worktree.Reader(d.dir), ".")
	if err != nil {
		return p, err
	}
	tree, err := d.snapshot(ctx, table)
	if err != nil {
		return p, err
	}
	if p, err = d.plan(ctx, table); err == nil {
		tree, err = d.include(ctx, tree, d.unlinkable(p.entry, p.save == nil))
	}
	if err != nil {
		d.running = ""
		return p, err
	}
	if p.save != nil && p.compiled && p.programs == nil {
		d.running = ""
		d.say("Waiting for files that match " + p.save.Module)
		return p, nil
	}
	variables := stampOf(d.envFile)
	version := variables + d.watcher.add(d.linkedCode()...)
	if p.save != nil {
		version += d.watcher.add(p.programs...)
	}
	if edited := d.watchSiblingData(ctx, p); !edited && version == d.running && !d.differs(ctx, p, tree) {
		d.watcher.unsure = false
		return p, nil
	}
	d.running = ""
	if variables != "" { // other code may get a new processor, which needs the variables too
		variables += fmt.Sprintln(p.module, p.goApp, table.GetModule(), table.GetName())
	}
	if err := d.commitAndDeploy(ctx, p, d.spawnArguments(p, variables)); err != nil {
		return p, err
	}
	if d.running, d.tree, d.stored, d.served = version, tree, variables, true; p.module != "" {
		_, err = d.git(ctx, "config", lastModule, p.module)
	}
	return p, err
}

// compilerInputs match the files that affect a compiled app only through the compiler's output.
var compilerInputs = []string{"*.ts", "*.[cm]ts", "*.tsx", "*.tsbuildinfo"}

// differs reports whether a tree has a change that the running code must be reloaded for.
func (d *development) differs(ctx context.Context, p plan, tree string) bool {
	if tree == d.tree {
		return false
	}
	changed, err := d.git(ctx, "diff-tree", "-r", "-z", "--name-only", d.tree, tree)
	return err != nil || slices.ContainsFunc(splitNames(changed), func(name string) bool {
		awaitsCompiler := p.save != nil && p.compiled && matches(compilerInputs, name)
		return !awaitsCompiler && !slices.Contains(d.watcher.written, filepath.Join(d.dir, name))
	})
}

func (d *development) spawnArguments(p plan, variables string) []string {
	arguments := append([]string{"--gitrepo", worktree.FileURL(d.store), "--prefix", d.prefix}, d.passed...)
	if p.module != "" {
		arguments = append(arguments, "--module", p.module)
	}
	if p.goApp != "" {
		arguments = append(arguments, "--app", p.goApp)
	}
	if variables != d.stored { // storing a secret restarts the workers
		arguments = append(arguments, "--env-file", d.envFile)
	}
	return arguments
}

// commitAndDeploy commits the index and deploys it. Whatever the outcome, the previous save then stops
// running in place.
func (d *development) commitAndDeploy(ctx context.Context, p plan, arguments []string) error {
	if _, err := d.git(ctx, "commit", "--quiet", "--allow-empty", "--message=saved"); err != nil {
		return err
	}
	releasePrevious := d.release
	defer releasePrevious()
	if err := d.publish(ctx, p); err != nil {
		return err
	}
	err := d.deploy(ctx, arguments, func() {
		known := d.watcher.written
		d.watcher.written = nil
		accepted := d.noteLoaded(ctx, p, known)
		if d.say(d.describe(p, accepted)); accepted {
			d.noteScripts(p)
			if err := p.save.SetGood(); err != nil {
				d.c.PrintError(err)
			}
		}
		releasePrevious()
		d.watcher.keepOnly(slices.Concat(p.environment.Inputs, p.programs, d.linkedCode()))
		d.retryStalled(ctx)
	})
	if err != nil && d.noteLoaded(ctx, p, d.watcher.written) {
		d.say(d.describe(p, true))
		d.watcher.widen(p.environment.Local)
	}
	return err
}

// publish tells the nodes whether the last commit runs in place.
func (d *development) publish(ctx context.Context, p plan) (err error) {
	if previous := d.watcher.save; previous != nil {
		_ = previous.Set(saves.Superseded) // this fails if its record was deleted
	}
	if d.watcher.follow(p.save); p.save == nil {
		d.say(d.describe(p, false))
		return nil
	}
	if p.save.Commit, err = d.git(ctx, "rev-parse", "HEAD"); err != nil {
		return err
	}
	if p.save.App == messages.AppNodeJS { // the node parses them
		for _, file := range p.programs {
			if err := p.save.Keep(file); err != nil {
				return err
			}
		}
	}
	release, err := p.save.Publish()
	if err == nil {
		d.release = release
	}
	return err
}

// noteLoaded reports whether the node has run a save in place. Its import may then have written files.
// known has those of the previous import.
func (d *development) noteLoaded(ctx context.Context, p plan, known []string) (accepted bool) {
	if accepted = p.save != nil && p.save.Has(saves.Accepted); !accepted || p.save.App == messages.AppGo {
		return accepted
	}
	d.watcher.ignoreWritten(d.envFile, known)
	if len(d.watcher.written) == 0 {
		return true
	}
	names, _ := d.listFiles(ctx, "--modified", "--others", "--exclude-standard") // only for the note
	names = slices.DeleteFunc(names, func(name string) bool {
		return !slices.Contains(d.watcher.written, filepath.Join(d.dir, name)) || slices.Contains(d.links, name) || slices.Contains(d.outer, name)
	})
	for _, file := range d.watcher.written {
		if _, found := d.siblings[file]; found {
			names = append(names, file)
		}
	}
	if len(names) > 0 {
		d.c.Notef("Not watching these files until the next reload, because they changed while the code was loading: %s", strings.Join(names, ", "))
	}
	return true
}
