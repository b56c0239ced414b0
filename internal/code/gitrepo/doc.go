// Package gitrepo reads git repositories. It parses addresses, applies allow and deny rules, updates
// mirrors, and checks out commits with their submodules and LFS files. It knows no programming language.
package gitrepo
