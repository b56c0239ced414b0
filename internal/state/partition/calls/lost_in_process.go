package calls

import (
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
)

// A call that runs in its node's process may be what has ended that process. After repeated losses, the
// calls that were lost together wait for different times, so that they do not end each other again.
const minLostDelay, maxLostDelay = 10 * time.Second, time.Minute

// lostDelay returns that wait in microseconds. It looks random, but is the same on every replica.
func lostDelay(ctx *apply.Context, rec *call.Record) int64 {
	x := uint64(ctx.Now) + rec.Seq*0x9e3779b97f4a7c15 // SplitMix64
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return (minLostDelay + time.Duration((x^x>>31)%uint64(maxLostDelay-minLostDelay))).Microseconds()
}
