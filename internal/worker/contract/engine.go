package contract

import "errors"

// ErrEngineDown is in the tree of an error that lasts only until the node's container engine responds
// again. It says nothing about the code.
var ErrEngineDown = errors.New("the container engine is not responding")
