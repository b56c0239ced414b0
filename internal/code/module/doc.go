// Package module describes a processor's module and its functions in the same way for all languages.
// It decodes the output of their parsers, and applies code overrides. It does no I/O.
package module
