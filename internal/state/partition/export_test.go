package partition

// The tests stand outside the package, since partitiontest imports it.
var (
	ApplyCommand = applyCommand
	ErrNotOurs   = errNotOurs
)
