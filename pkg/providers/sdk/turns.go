package sdk

import (
	"context"
	"hash/crc32"
	"strconv"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
)

// turn is an operation's hold on the lock of its parent. It lasts through consecutive phases that write, so that an operation ends before
// the next sibling begins. The zero value holds no lock.
type turn struct{ release func() }

// takeTurn takes the lock if the next phase writes, and releases it if that phase reads.
func (m *machine[C]) takeTurn(ctx context.Context, t *turn, c *Call[C], pos position) {
	switch {
	case pos.Phase == phaseStable && m.kind.Stable == nil: // it makes no request
	case pos.Phase == phaseCreate, pos.Phase == phaseUnmark, pos.Phase == phasePrepare, pos.Phase == phaseDelete, pos.Phase == phaseSetup,
		pos.Phase == phaseFacets && m.pending(c, pos):
		if t.release == nil {
			t.release = parentlock.Take(ctx)
		}
	default:
		t.end()
	}
}

func (t *turn) end() {
	if t.release != nil {
		t.release()
		t.release = nil
	}
}

// scattered lengthens the pause after a conflict by up to its own length, so that the losers don't collide again. The result depends only
// on the operation's idempotency token and on the number of the try.
func scattered(pause time.Duration, token string, try int) time.Duration {
	const steps = 1000
	return pause + pause*time.Duration(crc32.ChecksumIEEE([]byte(strconv.Itoa(try)+token))%steps)/steps
}
