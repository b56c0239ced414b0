package code

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// The first build of a commit records its package versions in the network, and other builds install
// those. Commits with the same requirements still share the node's usual environment. A commit whose
// record differs from that environment gets a separate one.

// comparedMark is a file in each usual environment that was built while the network stored records.
const comparedMark = ".compared"

// maxDifferences limits the packages that a warning names.
const maxDifferences = 5

// recordedInstall describes the install of a commit's packages.
type recordedInstall struct {
	platform []any  // identifies the platform and the interpreter
	usual    string // the directory of the usual environment
	// build creates the usual or the separate environment, unless it exists. The record can be empty.
	// The caller uses the result of the last call.
	build func(record string, separate bool) error
	// read returns the record of the last environment that build has returned.
	read func() (string, error)
	// versions returns the versions in a record by package.
	versions func(record string) map[string]string
}

// install builds an environment with the commit's recorded versions, or records the versions that it gets.
func (d *deployment) install(ctx context.Context, in recordedInstall) error {
	record, err := d.exchange(ctx, in, "")
	if err != nil {
		return err
	}
	existed := isReady(in.usual)
	unavailable := in.build(record, false)
	if unavailable != nil {
		if record == "" || ctx.Err() != nil {
			return unavailable
		}
		d.progress("cannot install the recorded package versions: resolving them again")
		if err := in.build("", false); err != nil {
			return err
		}
	}
	if !existed {
		if err := writeIn(in.usual, comparedMark, ""); err != nil {
			return err
		}
	}
	own, err := in.read()
	if err != nil {
		d.warn("has no record of its package versions: %v", err)
		return nil
	}
	if record == "" && own != "" {
		if record, err = d.exchange(ctx, in, own); err != nil {
			return err
		}
	}
	switch found := in.differences(own, record); {
	case found == "":
	case d.predates(in.usual):
		d.warn("runs with %s, because the environment was built before the upgrade", found)
	case unavailable != nil || in.build(record, true) != nil:
		d.warn("runs with %s, because the recorded versions cannot be installed", found)
		return errors.Join(context.Cause(ctx), in.build("", false))
	default:
		if own, _ = in.read(); in.differences(own, record) != "" { // an unreadable record has no differences
			d.warn("runs with %s, because the installer ignored the recorded versions", in.differences(own, record))
		}
	}
	return nil
}

// predates reports whether both the commit and an environment are from before the network stored records.
// Calls may have run there for months, so its packages must not change.
func (d *deployment) predates(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, comparedMark))
	return err != nil && d.processor.CommitLevel < messages.LevelStoredCode
}

// exchange returns the record of an install. If there is none, it first stores own.
func (d *deployment) exchange(ctx context.Context, in recordedInstall, own string) (string, error) {
	if len(own) > messages.MaxPackageRecord {
		d.warn("has no record of its package versions: the list is too large: %d bytes (limit %d); commit a lock file", len(own), messages.MaxPackageRecord)
		return "", nil
	}
	p := d.processor
	build := keyOf(in.platform, p.Module, p.Modulepath, p.Requirements, p.Build)
	stored, err := d.store(ctx, &messages.CodeRequest{Query: &messages.CodeQuery{Commit: d.commit, Build: build}, Packages: []byte(own)})
	if own != "" && errors.Is(err, messages.Exhausted) {
		d.warn("has no record of its package versions: %s", messages.InfoOf(err).Reason)
		return "", nil
	}
	return string(stored.GetPackages()), err
}

// differences names the packages whose versions differ from the recorded ones, or returns "". It ignores
// packages that only one side has, because installers add some of their own.
func (in recordedInstall) differences(own, record string) string {
	var found []string
	have, want := in.versions(own), in.versions(record)
	for _, name := range slices.Sorted(maps.Keys(have)) {
		if want[name] != "" && want[name] != have[name] {
			found = append(found, fmt.Sprintf("%.80s %.30s instead of %.30s", name, have[name], want[name]))
		}
	}
	if more := len(found) - maxDifferences; more > 0 {
		found = append(found[:maxDifferences], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(found, ", ")
}
