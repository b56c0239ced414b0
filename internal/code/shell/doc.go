// Package shell finds the functions of a bash script or a directory of executables, and prepares a
// script so that workers can load it without running its main part.
package shell
