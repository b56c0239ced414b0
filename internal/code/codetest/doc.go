// Package codetest has the repositories, files and checks that the tests of several packages in
// internal/code share. Only tests may import it.
package codetest
