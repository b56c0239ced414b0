package messages

// Limits of the indexes of an actor class.
const (
	MaxIndexes      = 8    // indexes that one version of the class declares
	MaxIndexDefault = 1024 // bytes of the JSON of an indexed attribute's default
)

// FailureNotUnique is the failure of a method that takes another actor's unique value.
const FailureNotUnique = "not_unique"
