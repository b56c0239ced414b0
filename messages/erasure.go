package messages

// MaxErased is the maximum number of calls in one EraseCalls command.
const MaxErased = 256
