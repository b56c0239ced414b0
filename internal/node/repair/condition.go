package repair

import (
	"errors"
	"strings"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/raftstore"
)

// Cause is why a server needs a repair.
type Cause int

const (
	Damaged      Cause = iota + 1 // a checksum fails, or a file or log entry is missing
	Diverged                      // its state differs from that of the other servers
	LostIdentity                  // the file with its ID is damaged or missing
	LostSecret                    // the file with the network secret is damaged or missing
	Foreign                       // its data belongs to another network than that of the other servers
)

// Condition is an error that a repair can cure.
type Condition struct {
	Cause  Cause
	Reason string
}

func (c *Condition) Error() string { return c.Reason }

// ConditionOf returns the condition that an error shows, or nil. An I/O error shows none.
func ConditionOf(err error) *Condition {
	var known *Condition
	var cause Cause
	switch {
	case errors.As(err, &known):
		return known
	case errors.Is(err, raftstore.ErrDiverged):
		cause = Diverged
	case errors.Is(err, raftstore.ErrCorrupt), errors.Is(err, raftstore.ErrLostState), errors.Is(err, identity.ErrDamaged):
		cause = Damaged
	default:
		return nil
	}
	return &Condition{cause, strings.ReplaceAll(err.Error(), "\n", "; ")}
}

// Command returns the command that repairs a data directory. join is the value of --join, or "".
func Command(dir, join string) string {
	if strings.ContainsAny(dir, " \t'\"\\$`&;|<>()*?[]{}!#") {
		dir = "'" + strings.ReplaceAll(dir, "'", `'\''`) + "'"
	}
	if join != "" {
		join = " --join " + join
	}
	return "flow-node repair --data " + dir + join
}

// Park records that the server in a data directory belongs to the wrong network. The record stays until
// a repair or Unpark.
func Park(dir, reason string) error { return writeRecord(dir, parkedFile, reason) }

// Unpark removes the record of Park.
func Unpark(dir string) error { return remove(dir, parkedFile) }

// Parked returns the Condition that Park has recorded, or nil if there is none.
func Parked(dir string) error {
	reason := "the server was parked, and the reason is lost"
	found, err := readRecord(dir, parkedFile, &reason)
	if !found {
		return err
	}
	return &Condition{Foreign, reason}
}
