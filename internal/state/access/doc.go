// Package access defines authorization: the permissions, which of them each API method requires,
// and whether a user has them.
//
// The package is pure and reads no state or clock. The API authenticates the caller and resolves
// the names in a request. All other permission decisions are made here, for unary requests, streams
// and listeners alike.
package access
