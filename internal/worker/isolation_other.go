//go:build !linux || portable

package worker

import (
	"errors"
	"fmt"
	"os"

	"github.com/elasticcode/flow/messages"
)

// CanHide says that nothing hides files from functions here.
func (*Space) CanHide(string) error { return errors.New("isolation requires Linux") }

// Groups are none here.
type Groups struct{ bounds Bounds }

// NewGroups refuses to bound workers.
func NewGroups(b Bounds, _ string) (*Groups, error) {
	if b == (Bounds{}) {
		return nil, nil
	}
	return nil, messages.Errorf(messages.Invalid, "start node", "--worker-memory, --worker-processes", "worker limits require Linux")
}

// Builds gives the way to no group.
func (*Groups) Builds() string { return "" }

func (*Groups) remove(string) error { return nil }
func (*Groups) close() error        { return nil }

func (mark) group() string { return "" }

// BecomeSubreaper does nothing here.
func BecomeSubreaper() error { return nil }

// CanBeApart says that nothing keeps functions apart here.
func CanBeApart() error { return errors.New("isolation requires Linux") }

// EnterApart is never started.
func EnterApart([]string) int {
	fmt.Fprintln(os.Stderr, "apart: this internal command must be started by a node on Linux")
	return 2
}
