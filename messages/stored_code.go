package messages

// LevelStoredCode is the first level at which the network stores deployed commits and their package
// versions, and avoids the nodes that cannot build them.
const LevelStoredCode = 12

// Limits of stored code.
const (
	MaxPackedFiles   = 64 << 20 // bytes of the files of a commit that is stored
	MaxPackageRecord = 1 << 20  // bytes of the package versions of one build
	MaxBuildProblems = 256      // problems that one node reports
)
