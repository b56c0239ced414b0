package messages

// FailureUnpublished is the type of a dead letter that a topic has not published.
const FailureUnpublished = "unpublished"

// MaxPublishedCalls limits the calls that the committed messages of one command create. The message that reaches
// the limit still gets all its calls.
const MaxPublishedCalls = 4096
