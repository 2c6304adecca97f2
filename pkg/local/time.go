package local

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/localdb"
)

// In a folder time never goes back, though the machine's clock may. What was recorded in it stays in the past: the newest
// run is the last that was started, locks and leases keep their length, and what was made in the simulated AWS is there.

// folderClock is the engine's clock: the folder's time, and waits that are as much shorter as the sandbox is faster.
type folderClock struct {
	clock.Scaled
	time *clock.Steady
}

// Now implements clock.Clock.
func (c folderClock) Now() time.Time { return c.time.Now() }

// Time is the clock of what is recorded in the folder. It waits in real time.
//
// Deprecated: Read the times from the headers and events of runs.
func (p *Plane) Time() clock.Clock { return p.time }

// tellTime begins with the time that the folder has come to.
func (p *Plane) tellTime(ctx context.Context, source clock.Clock) error {
	if source == nil {
		source = clock.Real{}
	}
	p.time = clock.NewSteady(source)
	var last sql.NullInt64 // nanoseconds since 1970
	err := localdb.Retry(ctx, func() error {
		// The newest objects have the greatest row ids: no table is read as a whole.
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

// keepUp goes on from the last request to the simulated AWS, where that is later.
func (p *Plane) keepUp(ctx context.Context) error {
	last, err := p.sandbox.LastRequest(ctx)
	if err != nil {
		return err
	}
	p.time.AtLeast(last)
	return nil
}
