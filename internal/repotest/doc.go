// Package repotest tests the rules of the repository as a whole: imports, the purity of the state
// machines, version numbers, and the manual's links. It contains only tests. Run them with
// `make layout`.
package repotest
