package bucket

import (
	"bytes"
	"context"
	"time"
)

const (
	// HeartbeatInterval is how often a network confirms that its log is complete, even if it is idle.
	HeartbeatInterval = time.Minute
	// MaxProofAge is how long a heartbeat that a restore can reach proves that a backup is healthy.
	MaxProofAge = 3 * time.Minute
)

// Recent reports whether a time in Unix microseconds is within MaxProofAge of now. A time far in the
// future comes from a wrong clock, and proves nothing.
func Recent(micros int64, now time.Time) bool {
	return now.Sub(time.UnixMicro(micros)).Abs() <= MaxProofAge
}

// heartbeatKey is outside the log, so that earlier releases ignore it.
func (f Folder) heartbeatKey() string { return f.Prefix + "alive" }

// PutHeartbeat replaces the folder's heartbeat, which is a header of KindAlive.
func (f Folder) PutHeartbeat(ctx context.Context, h Header) error {
	key := f.heartbeatKey()
	h.Key = f.relative(key)
	data, err := h.encode()
	if err != nil {
		return err
	}
	if f.Store.Put(ctx, key, bytes.NewReader(data), int64(len(data))) == nil {
		return nil
	}
	return f.recreateHeader(ctx, key, h) // a bucket's policy can require conditional writes
}

// Heartbeat returns the folder's heartbeat, or an empty header if it has none.
func (f Folder) Heartbeat(ctx context.Context) (Header, error) {
	return f.optionalHeader(ctx, f.heartbeatKey())
}

// Reaches reports whether a restore that ends at p has everything from before a heartbeat's time.
func (p Position) Reaches(heartbeat Header) bool {
	return heartbeat.Kind == KindAlive && p.Number >= heartbeat.Last && p.Generation.Matches(heartbeat.Generation)
}
