// Command dist builds the release archives, the wheels, the Go modules and their checksums. Run it with
// `make dist`.
package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/python"
)

// platforms lists the supported targets as GOOS/GOARCH.
var platforms = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64", "windows/amd64", "windows/arm64"}

// target is one program on one platform. Each target gets its own archive.
type target struct {
	program, pkg string
	goos, goarch string
}

// release holds the settings that all archives share.
type release struct {
	version, ldflags string
	time             time.Time         // of every file, so that archives are reproducible
	modules          map[string][]byte // the files of the folder go, by path
}

func main() {
	var r release
	flag.StringVar(&r.version, "version", "dev", "version in the archive names")
	flag.StringVar(&r.ldflags, "ldflags", "", "flags for the linker")
	seconds := flag.Int64("time", time.Now().Unix(), "modification time of the archived files, in Unix seconds")
	out := flag.String("out", "bin/dist", "output `directory`")
	flag.Parse()
	r.time = time.Unix(*seconds, 0).UTC()
	var err error
	if r.modules, err = goProxy(".", r.time); err == nil {
		err = r.write(*out, flag.Args(), r.build)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

// targetsFor returns the targets for the given platforms, or for all platforms if there are none.
func targetsFor(selected []string) (targets []target, err error) {
	for _, platform := range selected {
		if !slices.Contains(platforms, platform) {
			return nil, fmt.Errorf("unsupported platform %q: choose from %s", platform, strings.Join(platforms, " "))
		}
	}
	for _, platform := range platforms {
		if len(selected) > 0 && !slices.Contains(selected, platform) {
			continue
		}
		goos, goarch, _ := strings.Cut(platform, "/")
		if goos != "windows" {
			targets = append(targets, target{"flow-node", "./cmd/node", goos, goarch})
		}
		targets = append(targets, target{"flowcli", "./cmd/flowcli", goos, goarch})
	}
	return targets, nil
}

// write builds the release into dir. It writes SHA256SUMS last, so that file marks a complete run.
func (r release) write(dir string, selected []string, build func(target) (built, error)) error {
	targets, err := targetsFor(selected)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var sums []byte
	save := func(name string, data []byte, err error) error {
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			return err
		}
		fmt.Println(filepath.Join(dir, name))
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(data), name)
		return os.WriteFile(filepath.Join(dir, name), data, 0o644)
	}
	for _, platform := range platforms {
		var programs []built
		for _, t := range targets {
			if t.goos+"/"+t.goarch != platform {
				continue
			}
			b, err := build(t)
			if err != nil {
				return fmt.Errorf("cannot build %s for %s: %w", t.program, platform, err)
			}
			if err := save(r.pack(t, b.executable, b.notices)); err != nil {
				return err
			}
			programs = append(programs, b)
		}
		if tags := wheelTags[platform]; tags != nil && programs != nil {
			if err := save(r.wheel(tags, programs)); err != nil {
				return err
			}
		}
	}
	if err := save(python.Wheel()); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(r.modules)) {
		if err := save("go/"+name, r.modules[name], nil); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "SHA256SUMS"), sums, 0o644)
}

// build compiles a target.
func (r release) build(t target) (built, error) {
	text, err := notices(t)
	if err != nil {
		return built{}, err
	}
	scratch, err := os.MkdirTemp("", "flow-dist-")
	if err != nil {
		return built{}, err
	}
	defer os.RemoveAll(scratch)
	path := filepath.Join(scratch, t.program)
	if _, err := t.runGo("build", "-ldflags", r.ldflags, "-o", path, t.pkg); err != nil {
		return built{}, err
	}
	executable, err := os.ReadFile(path)
	return built{t, executable, text}, err
}

// runGo runs the go command for the target's platform and returns its output.
func (t target) runGo(args ...string) (string, error) {
	command := exec.Command("go", args...)
	command.Env = append(os.Environ(), "GOOS="+t.goos, "GOARCH="+t.goarch, "CGO_ENABLED=0")
	out, err := command.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}
