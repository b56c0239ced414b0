package messages

// The values of Failure.Misfit.
const (
	MisfitState     = "state"
	MisfitArguments = "arguments"
)
