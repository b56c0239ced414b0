package root

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/commands/dev"
	"github.com/elasticcode/flow/cmd/flowcli/commands/spawn"
)

// devSpawner connects flowcli dev to flowcli spawn, because families do not import each other.
func devSpawner(c *cli.CLI) dev.Spawner {
	return dev.Spawner{
		Flags: spawn.New(c).Flags(),
		Deploy: func(ctx context.Context, d dev.Deployment) error {
			cmd := spawn.NewWithOptions(c, spawn.DevOptions{WorkingFiles: true, Terse: d.Terse, Replace: d.Replace, Name: d.Processor, BeforeUpload: d.BeforeUpload,
				BeforeChange: d.BeforeChange, AfterChange: d.AfterChange})
			cmd.SilenceErrors, cmd.SilenceUsage = true, true
			cmd.SetArgs(d.Arguments)
			err := cmd.ExecuteContext(ctx)
			if other, ok := errors.AsType[spawn.OtherCode](err); ok {
				return dev.OtherCode{Err: err, Replaceable: other.Replaceable}
			}
			return err
		},
		ReadEnvFile: spawn.ReadEnvFile,
	}
}
