package python

import (
	"sync/atomic"

	"github.com/elasticcode/flow/internal/code/build"
)

// Toolchain is a node's choice of interpreter and installer. All its builds share one.
type Toolchain struct {
	DefaultInterpreter string // for processors that name none
	PipOnly            bool   // selects pip, even if uv is available

	uvFailed atomic.Int64 // when uv last failed to install, in Unix seconds
}

// Installer finds interpreters, and builds the environments of one processor.
type Installer struct {
	*build.Host
	*Toolchain
}
