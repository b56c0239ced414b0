package python

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/messages"
	sdk "github.com/elasticcode/flow/sdk/python"
)

// builtCheckout is the folder of an environment in which its build command runs. It is a copy of the
// checkout, and workers use it instead.
const builtCheckout = "checkout"

// pythonBuild is the build command of a Python project, with everything that its result depends on.
type pythonBuild struct {
	Command string
	Folder  string   // the command's working directory in the repository
	Missing []string // the checkout's notes
}

func buildOf(p *messages.Processor, c build.Checkout) *pythonBuild {
	return &pythonBuild{Command: p.GetBuild(), Folder: path.Dir(c.Module.Table.GetFile()), Missing: c.Notes}
}

// viaPython runs a shell command. Isolation reveals only the installation of the program that it starts.
const viaPython = "import subprocess, sys; sys.exit(subprocess.call(sys.argv[1], shell=True))"

// copyForBuild creates the copy of the checkout, and returns it.
func (b *builder) copyForBuild() (string, error) {
	dir := filepath.Join(b.dir, builtCheckout)
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	return dir, diskcache.CopyFiles(b.checkout.Dir, dir)
}

// runBuildCommand runs the command as in an activated virtual environment, without the build secrets.
func (b *builder) runBuildCommand(ctx context.Context, s *Installer) error {
	select {
	case s.Installs <- struct{}{}:
		defer func() { <-s.Installs }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	b.progress("running the build command")
	dir, provided := filepath.Join(b.dir, builtCheckout), filepath.Join(b.scratch, "provided")
	err := os.RemoveAll(provided) // an installer could have left a link there
	if err == nil {
		err = os.CopyFS(provided, sdk.Package)
	}
	if err == nil && !editable.MatchString(b.needs.Requirements) { // otherwise the installer has needed the copy
		_, err = b.copyForBuild()
	}
	if err == nil {
		_, err = b.builtCheckout(b.checkout)
	}
	if err != nil {
		return fmt.Errorf("cannot copy the source code to the build directory: %w", err)
	}
	b.secrets.Values = nil
	variables := []string{"VIRTUAL_ENV=" + b.dir, "PYTHONPATH=" + provided, "PATH=" + filepath.Dir(b.interpreter()) + string(os.PathListSeparator) + os.Getenv("PATH")}
	if err := b.runAs(ctx, "sh", variables, filepath.Join(dir, b.needs.Build.Folder), b.needs.Interpreter.Path, "-I", "-S", "-c", viaPython, b.needs.Build.Command); err != nil {
		return fmt.Errorf("the build command failed: %w", err)
	}
	// The node writes that mark later, and must not follow a link that the command has left there.
	if err := os.RemoveAll(dir + diskcache.UsedMark); err != nil || b.site == "" {
		return err
	}
	installed, err := os.OpenRoot(b.dir)
	if err != nil {
		return err
	}
	defer installed.Close()
	sources, err := installed.OpenRoot(builtCheckout)
	if err != nil {
		return err
	}
	defer sources.Close()
	return b.completePackages(sources, installed)
}

// builtCheckout returns the copy that the build command ran in. The node makes a worker's folders
// readable for it, so none may have become a link that leads out of the environment.
func (e environment) builtCheckout(c build.Checkout) (string, error) {
	root, err := os.OpenRoot(e.dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	c.Dir = builtCheckout
	for _, folder := range append(e.paths(c), c.Dir, path.Join(c.Dir, path.Dir(c.Module.Table.GetFile()))) {
		if _, err := root.Stat(folder); err != nil {
			return "", fmt.Errorf("the build removed or replaced the folder .%s: %w", strings.TrimPrefix(folder, c.Dir), err)
		}
	}
	return filepath.Join(e.dir, builtCheckout), nil
}
