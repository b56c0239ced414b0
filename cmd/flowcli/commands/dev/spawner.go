package dev

import (
	"context"

	"github.com/spf13/pflag"
)

// Spawner has the parts of flowcli spawn that dev uses.
type Spawner struct {
	Flags *pflag.FlagSet
	// Deploy runs flowcli spawn. It returns OtherCode if the processor runs code from elsewhere.
	Deploy func(ctx context.Context, d Deployment) error
	// ReadEnvFile returns the variables of --env-file.
	ReadEnvFile func(path string) (map[string]string, error)
}

// Deployment is a run of flowcli spawn for the working files.
type Deployment struct {
	Arguments []string
	Terse     bool    // report only what has changed
	Replace   bool    // the working files may replace the directory's committed code
	Processor *string // receives the processor's name, even if the deployment then fails

	BeforeUpload func() error // if set, it runs if the network cannot read the commit
	BeforeChange func() error // if set, it runs just before the processor is created or updated
	AfterChange  func()       // if set, it runs just before success is reported
}

// OtherCode is the error of a deployment whose processor already runs other code.
type OtherCode struct {
	Err         error
	Replaceable bool // --replace would succeed
}

func (o OtherCode) Error() string { return o.Err.Error() }
func (o OtherCode) Unwrap() error { return o.Err }
