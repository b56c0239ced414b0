package guard

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
)

// closing is a model that could be read once.
type closing struct{ catchUps int }

func (c *closing) View(_ context.Context, read func(kv.View, uint64) error) error {
	if c.catchUps++; c.catchUps > 100 {
		panic("it is looked at again and again")
	}
	if c.catchUps > 1 {
		return errors.New("it is closed")
	}
	return read(kv.NewMap(), 1)
}

func (c *closing) Changed() <-chan struct{} {
	changed := make(chan struct{})
	close(changed)
	return changed
}

// TestUnreadableModelIsRetriedAfterADelay checks the retry delay, because a replica can stay closed for a long
// time.
func TestUnreadableModelIsRetriedAfterADelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		New(Config{Model: &closing{}}).Follow(ctx)
	})
}
