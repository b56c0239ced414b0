package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/declarations"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/python"
	"github.com/elasticcode/flow/sdk/typescript"
)

// newSDK returns the command that exports client libraries.
func newSDK(c *cli) *cobra.Command {
	sdk := &cobra.Command{Use: "sdk", Short: "Export the SDKs for Python, TypeScript and Go", Args: noArguments}
	sdk.AddCommand(&cobra.Command{
		Use:   "python [DIRECTORY]",
		Short: "Export the elasticcode Python package for installation with pip",
		Long: `Write this release's elasticcode Python package to a file that pip can install, and
print the file's path. DIRECTORY defaults to the current directory.

The package requires Python 3.9 or later. It has no dependencies, so pip does not need a
package index.`,
		Example: "flowcli sdk python\npip install --no-index \"$(flowcli sdk python /tmp)\"",
		Args:    atMostOne,
		RunE:    c.exportPackage(python.Wheel, "pip install --no-index"),
	}, &cobra.Command{
		Use:   "typescript [DIRECTORY]",
		Short: "Export the elasticcode npm package for TypeScript and JavaScript",
		Long: `Write this release's elasticcode npm package to a file that npm, pnpm and Yarn can
install, and print the file's path. DIRECTORY defaults to the current directory.

The package requires Node.js 18 or later. It has no dependencies, and works as an ES
module and with require.`,
		Example: "flowcli sdk typescript\nnpm install \"$(flowcli sdk typescript)\"",
		Args:    atMostOne,
		RunE:    c.exportPackage(typescript.Tarball, "npm install"),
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
		Args:    atMostOne,
		RunE:    c.installGoSDK,
	}, &cobra.Command{
		Use:   "types PROCESSOR",
		Short: "Print TypeScript declarations for a processor's functions",
		Long: `Print TypeScript declarations for the functions and actors of a processor, so that the
compiler can check calls to them. The types come from the annotations of the deployed
code. In a Python project with the table [tool.elasticcode], they include the fields of
classes. A type that JSON cannot represent is declared as "unknown".`,
		Example: "flowcli sdk types pay > pay.d.ts",
		Args:    wordsBetween(1, 1),
		RunE:    func(cmd *cobra.Command, args []string) error { return c.printDeclarations(cmd.Context(), args[0]) },
	})
	return sdk
}

// exportPackage returns a command that writes a package to a directory.
func (c *cli) exportPackage(build func() (name string, content []byte, err error), installer string) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		name, content, err := build()
		if err != nil {
			return err
		}
		path := filepath.Join(firstOf(append(args, ".")...), name)
		if installer == "npm install" && filepath.IsLocal(path) {
			path = "./" + path // npm takes dir/name for a repository on GitHub
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), path, "%v", err)
		}
		c.notef("%s %s", installer, path)
		_, err = fmt.Fprintln(c.out, path)
		return err
	}
}

func (c *cli) installGoSDK(cmd *cobra.Command, args []string) error {
	done, err := gosdk.Install(cmd.Context(), firstOf(append(args, ".")...))
	if err != nil {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), firstOf(args...), "%v", err)
	}
	if done.IsClone {
		c.notef("go.mod already replaces the SDK with %s, so no folder was written", done.Dir)
	}
	if done.Workspace != "" {
		c.notef("%s now selects this copy of the SDK for all of its modules", done.Workspace)
	}
	if done.Vendored {
		c.notef("after your code imports the SDK, run: go mod vendor")
	}
	c.notef("import %q", gosdk.Module+"/flow")
	_, err = fmt.Fprintln(c.out, done.Dir)
	return err
}

func (c *cli) printDeclarations(ctx context.Context, name string) error {
	net, err := c.connect()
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
	_, err = fmt.Fprint(c.out, declarations.Module(name, functions))
	return err
}
