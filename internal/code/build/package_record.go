package build

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// The first build of a commit records its package versions in the network, and other builds install
// those. Commits with the same requirements still share the node's usual environment. A commit whose
// record differs from that environment gets a separate one.

// comparedMark is a file in each usual environment that was built while the network stored records.
const comparedMark = ".compared"

// maxDifferences limits the packages that a warning names.
const maxDifferences = 5

// RecordedInstall describes the install of a commit's packages.
type RecordedInstall struct {
	Platform []any  // identifies the platform and the interpreter
	UsualDir string // the directory of the usual environment
	// Build creates the usual or the separate environment, unless it exists. The record can be empty.
	// The caller uses the result of the last call.
	Build func(record string, separate bool) error
	// Read returns the record of the last environment that build has returned.
	Read func() (string, error)
	// Versions returns the versions in a record by package.
	Versions func(record string) map[string]string
}

// Install builds an environment with the commit's recorded versions, or records the versions that it gets.
func (d *Deployment) Install(ctx context.Context, in RecordedInstall) error {
	record, err := d.exchange(ctx, in, "")
	if err != nil {
		return err
	}
	existed := diskcache.IsReady(in.UsualDir)
	unavailable := in.Build(record, false)
	if unavailable != nil {
		if record == "" || ctx.Err() != nil || errors.Is(unavailable, contract.ErrEngineDown) {
			return unavailable
		}
		d.Progress("cannot install the recorded package versions: resolving them again")
		if err := in.Build("", false); err != nil {
			return err
		}
	}
	if !existed {
		if err := diskcache.WriteIn(in.UsualDir, comparedMark, ""); err != nil {
			return err
		}
	}
	own, err := in.Read()
	if err != nil {
		d.Warn("has no record of its package versions: %v", err)
		return nil
	}
	if record == "" && own != "" {
		if record, err = d.exchange(ctx, in, own); err != nil {
			return err
		}
	}
	switch found := in.differences(own, record); {
	case found == "":
	case d.predates(in.UsualDir):
		d.Warn("runs with %s, because the environment was built before the upgrade", found)
	default:
		if unavailable == nil {
			unavailable = in.Build(record, true)
		}
		if errors.Is(unavailable, contract.ErrEngineDown) {
			return unavailable
		}
		if unavailable != nil {
			d.Warn("runs with %s, because the recorded versions cannot be installed", found)
			return errors.Join(context.Cause(ctx), in.Build("", false))
		}
		if own, _ = in.Read(); in.differences(own, record) != "" { // an unreadable record has no differences
			d.Warn("runs with %s, because the installer ignored the recorded versions", in.differences(own, record))
		}
	}
	return nil
}

// predates reports whether both the commit and an environment are from before the network stored records.
// Calls may have run there for months, so its packages must not change.
func (d *Deployment) predates(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, comparedMark))
	return err != nil && !commitlevel.RecordsPackages(d.Processor)
}

// exchange returns the record of an install. If there is none, it first stores own.
func (d *Deployment) exchange(ctx context.Context, in RecordedInstall, own string) (string, error) {
	if len(own) > messages.MaxPackageRecord {
		d.Warn("has no record of its package versions: the list is too large: %d bytes (limit %d); commit a lock file", len(own), messages.MaxPackageRecord)
		return "", nil
	}
	p := d.Processor
	build := diskcache.Key(in.Platform, p.Module, p.Modulepath, p.Requirements, p.Build)
	stored, err := d.Store(ctx, &messages.CodeRequest{Query: &messages.CodeQuery{Commit: d.Commit, Build: build}, Packages: []byte(own)})
	if own != "" && errors.Is(err, messages.Exhausted) {
		d.Warn("has no record of its package versions: %s", messages.InfoOf(err).Reason)
		return "", nil
	}
	return string(stored.GetPackages()), err
}

// differences names the packages whose versions differ from the recorded ones, or returns "". It ignores
// packages that only one side has, because installers add some of their own.
func (in RecordedInstall) differences(own, record string) string {
	var found []string
	have, want := in.Versions(own), in.Versions(record)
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
