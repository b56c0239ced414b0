//go:build !unix

package wire

import (
	"errors"
	"net"
)

// Open fails, because only clients run on this system.
func Open([4]int) (*Link, error) { return nil, errors.ErrUnsupported }

// Receive fails like Open.
func Receive(*net.UnixConn) (*Link, error) { return nil, errors.ErrUnsupported }

// Close does nothing.
func (*Link) Close() {}
