package messages

// The values of BackupStatus.State.
const (
	BackupStarting   = "starting"
	BackupCurrent    = "current"
	BackupFailing    = "failing"
	BackupHeld       = "held"
	BackupSuperseded = "superseded"
)
