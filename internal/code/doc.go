// Package code turns a processor's settings into code that can run. It resolves a git reference to a
// commit, checks that commit out, and builds its environment.
//
// This package finds a processor's module, chooses its language, and runs these steps in order. It
// also finds code that is already on the machine. Package gitrepo reads repositories, and packages
// python, nodejs, golang and shell each handle one language.
//
// All processors of a node share one directory, in which everything is built once. DESIGN.md
// describes the packages and the builds.
package code
