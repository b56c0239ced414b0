package python

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/messages"
)

// djangoRequirements are those of a small Django project with a REST API, PostgreSQL and Celery.
const djangoRequirements = "django\ndjangorestframework\npsycopg[binary]\ncelery\n"

// buildCost is what one environment took to build. cpu includes the installers.
type buildCost struct{ wall, cpu time.Duration }

// ColdEnvironments builds a Django environment with empty caches: with pip, with uv on a node that
// must first install uv, and with uv again. The packages come from the index that pip is configured
// with, so the benchmark runs only if -only asks for it.
func ColdEnvironments(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Only.String() == "" || !o.Wants("environment") {
		return nil
	}
	if uv, err := exec.LookPath("uv"); err == nil {
		report.Progress("environment: SKIPPED, because %s would be used instead of the node's own copy of uv", uv)
		return nil
	}
	repository := filepath.Join(dir, "django-project")
	if err := commitEmptyModule(ctx, repository); err != nil {
		return err
	}
	names := []string{"pip", "uv, including its own install", "uv"}
	costs := make([][]buildCost, len(names))
	for round := range o.Builds {
		cache := filepath.Join(dir, fmt.Sprint("source-", round))
		for i, name := range names {
			report.Progress("building a Django environment with %s", name)
			cost, err := buildEnvironment(ctx, code.Config{Dir: cache, PipOnly: i == 0}, repository, filepath.Join(cache, fmt.Sprint("build-", i)))
			if err != nil {
				return fmt.Errorf("build a Django environment with %s: %w", name, err)
			}
			costs[i] = append(costs[i], cost)
		}
	}
	pip := medianCost(costs[0])
	for i, name := range names {
		cost, what := medianCost(costs[i]), "cold Django environment, "+name
		r.AddResource(0, what+": wall time", cost.wall.Seconds(), "s")
		r.AddResource(0, what+": CPU time", cost.cpu.Seconds(), "s")
		if i > 0 {
			r.AddResource(0, what+" / pip: wall time", 100*cost.wall.Seconds()/pip.wall.Seconds(), "%")
			r.AddResource(0, what+" / pip: CPU time", 100*cost.cpu.Seconds()/pip.cpu.Seconds(), "%")
		}
	}
	return nil
}

// buildEnvironment builds the environment as a node does, and checks its installer. scratch is a new
// directory for the installer's cache. The environment is moved there afterwards, because deleting
// thousands of files would slow down the next build.
func buildEnvironment(ctx context.Context, config code.Config, repository, scratch string) (buildCost, error) {
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return buildCost{}, err
	}
	defer setenv("PIP_CACHE_DIR", filepath.Join(scratch, "cache"))()
	defer setenv("UV_CACHE_DIR", filepath.Join(scratch, "cache"))()
	s, err := code.New(config)
	if err != nil {
		return buildCost{}, err
	}
	began, cpu := time.Now(), cpuWithChildren()
	e, err := s.Prepare(ctx, &messages.Processor{Gitrepo: repository, Module: "tasks", Requirements: djangoRequirements}, nil)
	cost := buildCost{time.Since(began), cpuWithChildren() - cpu}
	if err != nil {
		return cost, err
	}
	const installer = "import importlib.metadata as m; print(m.distribution('django').read_text('INSTALLER').strip(), end='')"
	used, err := exec.CommandContext(ctx, e.Interpreter, "-c", installer).Output()
	if err != nil {
		return cost, err
	}
	if (string(used) == "pip") != config.PipOnly {
		return cost, fmt.Errorf("the packages were installed with %s", used)
	}
	return cost, os.Rename(filepath.Dir(filepath.Dir(e.Interpreter)), filepath.Join(scratch, "environment"))
}

func commitEmptyModule(ctx context.Context, dir string) error {
	return commitFiles(ctx, dir, map[string]string{"tasks.py": ""})
}

// commitFiles creates a repository with files, which are given by name.
func commitFiles(ctx context.Context, dir string, files map[string]string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	for _, args := range [][]string{{"init", "-q"}, {"add", "."}, {"-c", "user.name=bench", "-c", "user.email=bench@localhost", "commit", "-qm", "Add tasks"}} {
		if out, err := exec.CommandContext(ctx, "git", append([]string{"-C", dir}, args...)...).CombinedOutput(); err != nil {
			return fmt.Errorf("create a repository: %w: %s", err, out)
		}
	}
	return nil
}

// setenv sets a variable, and returns a function that restores it. Neither fails for a valid name.
func setenv(name, value string) (restore func()) {
	old, was := os.LookupEnv(name)
	_ = os.Setenv(name, value)
	return func() {
		if _ = os.Unsetenv(name); was {
			_ = os.Setenv(name, old)
		}
	}
}

// cpuWithChildren returns the CPU time of this process and of its children that have exited.
func cpuWithChildren() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		if syscall.Getrusage(who, &usage) == nil {
			total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		}
	}
	return total
}

func medianCost(costs []buildCost) buildCost {
	var wall, cpu []time.Duration
	for _, cost := range costs {
		wall, cpu = append(wall, cost.wall), append(cpu, cost.cpu)
	}
	slices.Sort(wall)
	slices.Sort(cpu)
	return buildCost{wall[len(wall)/2], cpu[len(cpu)/2]}
}
