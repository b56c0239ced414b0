// Package golang finds a Go app in a commit, and builds it with a node's caches and isolation. The
// steps that flowcli also needs to compile a program are in package gosdk.
package golang
