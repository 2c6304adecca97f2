package local

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// The clock of a --local directory never goes backwards, even if the system clock does. No stored timestamp is therefore ever in the
// future. This keeps runs in order, and keeps locks and leases from lasting too long. It also keeps simulated resources from disappearing
// because their creation time lies in the future.

// folderClock is the engine's clock for --local. Its time never goes backwards, even across processes that use the same --local directory.
// Its waits are shortened by the speed of the simulation: at speed 10, a wait of 10 seconds takes one second.
type folderClock struct {
	clock.Scaled
	time *clock.Steady
}

// Now implements clock.Clock.
func (c folderClock) Now() time.Time { return c.time.Now() }

// initClock starts the clock no earlier than the latest time that is stored in the folder.
func (p *Plane) initClock(ctx context.Context, source clock.Clock) error {
	if source == nil {
		source = clock.Real{}
	}
	p.time = clock.NewSteady(source)
	var last sql.NullInt64 // nanoseconds since 1970
	err := localdb.Retry(ctx, func() error {
		// Look only at the 20 objects with the highest row IDs, which are the newest. This avoids a table scan.
		return p.db.QueryRowContext(ctx, `SELECT max(t) FROM (
			SELECT max(started) AS t FROM executions
			UNION ALL SELECT max(created) FROM runs
			UNION ALL SELECT * FROM (SELECT modified * 1000000 FROM objects ORDER BY rowid DESC LIMIT 20))`).Scan(&last)
	})
	if err != nil {
		return fmt.Errorf("reading the last time of the local folder: %w", err)
	}
	if last.Valid {
		p.time.AtLeast(time.Unix(0, last.Int64))
	}
	return nil
}

// advanceClock moves the clock forward to the time of the latest request that the sandbox has recorded. It never moves the clock back.
func (p *Plane) advanceClock(ctx context.Context) error {
	last, err := p.sandbox.LastRequest(ctx)
	if err != nil {
		return err
	}
	p.time.AtLeast(last)
	return nil
}
