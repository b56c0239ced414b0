// Package sdk implements flowcli sdk, which exports the SDKs and generates type declarations.
package sdk

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/declarations"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/python"
	"github.com/elasticcode/flow/sdk/typescript"
)

// New returns the command that exports client libraries.
func New(c *cli.CLI) *cobra.Command {
	sdk := &cobra.Command{Use: "sdk", Short: "Export the SDKs for Python, TypeScript and Go", Args: command.NoArguments}
	sdk.AddCommand(&cobra.Command{
		Use:   "python [DIRECTORY]",
		Short: "Export the elasticcode Python package for installation with pip",
		Long: `Write this release's elasticcode Python package to a file that pip can install, and
print the file's path. DIRECTORY defaults to the current directory.

The package requires Python 3.9 or later. It has no dependencies, so pip does not need a
package index.`,
		Example: "flowcli sdk python\npip install --no-index \"$(flowcli sdk python /tmp)\"",
		Args:    command.AtMostOne,
		RunE:    exportPackage(c, python.Wheel, "pip install --no-index"),
	}, &cobra.Command{
		Use:   "typescript [DIRECTORY]",
		Short: "Export the elasticcode npm package for TypeScript and JavaScript",
		Long: `Write this release's elasticcode npm package to a file that npm, pnpm and Yarn can
install, and print the file's path. DIRECTORY defaults to the current directory.

The package requires Node.js 18 or later. It has no dependencies, and works as an ES
module and with require.`,
		Example: "flowcli sdk typescript\nnpm install \"$(flowcli sdk typescript)\"",
		Args:    command.AtMostOne,
		RunE:    exportPackage(c, typescript.Tarball, "npm install"),
	}, &cobra.Command{
		Use:   "go [DIRECTORY]",
		Short: "Add the Go SDK to a Go module",
		Long: `Write this release's packages flow and flowtest to third_party/flow in the Go module that
contains DIRECTORY, add them to go.mod, and print the folder's path. Commit both. DIRECTORY
defaults to the current directory.

Run the command again to upgrade the SDK. If go.mod already replaces the SDK with another
folder, such as a clone of Flow, that line stays and no folder is written.

The SDK requires Go 1.24 or later, and has no dependencies.`,
		Example: "flowcli sdk go\nflowcli dev",
		Args:    command.AtMostOne,
		RunE:    func(cmd *cobra.Command, args []string) error { return installGoSDK(c, cmd, args) },
	}, &cobra.Command{
		Use:   "types PROCESSOR",
		Short: "Print TypeScript declarations for a processor's functions",
		Long: `Print TypeScript declarations for the functions and actors of a processor, so that the
compiler can check calls to them. The types come from the annotations of the deployed
code. In a Python project with the table [tool.elasticcode], they include the fields of
classes. A type that JSON cannot represent is declared as "unknown".`,
		Example: "flowcli sdk types pay > pay.d.ts",
		Args:    command.ArgumentsBetween(1, 1),
		RunE:    func(cmd *cobra.Command, args []string) error { return printDeclarations(cmd.Context(), c, args[0]) },
	})
	return sdk
}

// exportPackage returns a command that writes a package to a directory.
func exportPackage(c *cli.CLI, build func() (name string, content []byte, err error), installer string) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		name, content, err := build()
		if err != nil {
			return err
		}
		path := filepath.Join(cmp.Or(append(args, ".")...), name)
		if installer == "npm install" && filepath.IsLocal(path) {
			path = "./" + path // npm takes dir/name for a repository on GitHub
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), path, "%v", err)
		}
		c.Notef("%s %s", installer, path)
		_, err = fmt.Fprintln(c.Out, path)
		return err
	}
}

func installGoSDK(c *cli.CLI, cmd *cobra.Command, args []string) error {
	done, err := gosdk.Install(cmd.Context(), cmp.Or(append(args, ".")...))
	if err != nil {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), cmp.Or(args...), "%v", err)
	}
	if done.IsClone {
		c.Notef("go.mod already replaces the SDK with %s, so no folder was written", done.Dir)
	}
	if done.Workspace != "" {
		c.Notef("%s now selects this copy of the SDK for all of its modules", done.Workspace)
	}
	if done.Vendored {
		c.Notef("after your code imports the SDK, run: go mod vendor")
	}
	c.Notef("import %q", gosdk.Module+"/flow")
	_, err = fmt.Fprintln(c.Out, done.Dir)
	return err
}

func printDeclarations(ctx context.Context, c *cli.CLI, name string) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	processor, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if err != nil {
		return err
	}
	name = processor.GetObject().GetName()
	var functions []declarations.Function
	for task, err := range net.All(ctx, messages.Kind_KIND_TASK, "processor="+name) {
		if err != nil {
			return err
		}
		if task.GetTask().GetRetired() {
			continue
		}
		found, err := net.Get(ctx, messages.Kind_KIND_TASK, task.Id)
		if err != nil {
			return err
		}
		arguments := slices.DeleteFunc(found.GetRelated(), func(o *messages.Object) bool { return o.GetArgument() == nil })
		functions = append(functions, declarations.Function{Task: found.GetObject().GetTask(), Arguments: arguments})
	}
	_, err = fmt.Fprint(c.Out, declarations.Module(name, functions))
	return err
}
