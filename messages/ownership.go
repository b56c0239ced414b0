package messages

import "slices"

// OwnedSince returns when the object got its current owner, in microseconds since 1970, UTC. A user
// who was added later under the owner's name does not own the object.
func (o *Object) OwnedSince() int64 { return max(o.GetCreated(), o.GetTransferred()) }

// Shows reports whether a call is visible. A nil Sight shows every call.
func (s *Sight) Shows(c *Call) bool {
	switch {
	case s == nil, slices.Contains(s.Sockets, OwnerSocket(c.Socket)):
		return true
	case c.Received < s.Since:
		return false
	case s.LimitedOwner != "":
		return c.Owner == s.LimitedOwner && slices.Contains(s.LimitedSockets, OwnerSocket(c.Socket))
	}
	return c.Owner == s.Owner
}
