package messages

// Limits of the indexes of an actor class.
const (
	MaxIndexes      = 8    // indexes that one version of the class declares
	MaxIndexDefault = 1024 // bytes of the JSON of an indexed attribute's default
)

// FailureNotUnique is the failure of a method that takes another actor's unique value.
const FailureNotUnique = "not_unique"

// The declared types whose values an index also orders by value.
const (
	IndexDecimal = "decimal"
	IndexTime    = "time"
)

// IndexFunction is the function of every runner that computes an indexed attribute for old actors.
const IndexFunction = "?index"

const indexSuffix = "/index"

// IndexSocket returns the ID of the internal socket for the calls of IndexFunction. It has the
// permissions of a method's socket.
func IndexSocket(method string) string { return method + indexSuffix }

// MaxImportTogether limits the bytes of the actors that an import writes in one step.
const MaxImportTogether = 1 << 20
