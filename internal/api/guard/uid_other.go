//go:build !linux

package guard

import "net"

// userOf cannot tell here: everybody shows a token.
func userOf(_, _ *net.TCPAddr) (uid uint32, ok bool) { return 0, false }
