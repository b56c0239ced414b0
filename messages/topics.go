package messages

// FailureUnpublished is the type of a dead letter that a topic has not published.
const FailureUnpublished = "unpublished"
