// Package access says who may do what: which rights there are, which of them each method of
// the API asks for, and whether somebody has them.
//
// It is pure: it reads no state and no clock. The API finds out who asks, and what the names of
// a request stand for; everything else about rights is decided here, for single requests,
// streams and those who listen alike.
package access
