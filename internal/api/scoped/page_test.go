package scoped

import (
	"context"
	"testing"
	"time"
)

func TestAPageIsClosedAfterThirtyBlockedOrSilentSeconds(t *testing.T) {
	for _, c := range []struct {
		blocked, silent time.Duration
		isClosed        bool
	}{{29 * time.Second, 29 * time.Second, false}, {30 * time.Second, 0, true}, {time.Second, 30 * time.Second, true}} {
		now := time.Unix(1e9, 0)
		p := &page{opened: now.Add(-c.silent)}
		p.ctx, p.cancel = context.WithCancel(t.Context())
		p.out.page, p.out.isWriting, p.out.began = p, true, now.Add(-c.blocked)
		if p.tick(now, false); (p.ctx.Err() != nil) != c.isClosed {
			t.Errorf("%+v: the page's state is %v", c, p.ctx.Err())
		}
	}
}
