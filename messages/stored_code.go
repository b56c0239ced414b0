package messages

// Limits of stored code.
const (
	MaxPackedFiles   = 64 << 20 // bytes of the files of a commit that is stored
	MaxPackageRecord = 1 << 20  // bytes of the package versions of one build
	MaxBuildProblems = 256      // problems that one node reports
)
