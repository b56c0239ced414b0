package flow

// The tests stand outside the package, since flowtest imports it.
var (
	ApplyCommand = applyCommand
	ErrNotOurs   = errNotOurs
)
