package sandbox

import (
	"context"
	"database/sql"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// running returns the progress of the operation that a resource is busy with, or a zero event.
func (s *Sandbox) running(ctx context.Context, caller Caller, in directInput) (ProgressEvent, error) {
	var event ProgressEvent
	err := s.db.update(ctx, func(tx *tx) error {
		now := s.now()
		row, found, err := findVia(tx, routeDirect, s.shapes[in.Type], caller, in.Type, in.Identifier, []map[string]any{in.Known})
		if err != nil || !found || !row.busy(now) {
			return err
		}

		const newest = `SELECT ` + requestColumns + ` FROM requests WHERE resource = ? ORDER BY started DESC, due DESC LIMIT 1`
		return tx.rows(newest, []any{row.id}, func(rows *sql.Rows) error {
			request, err := scanRequest(rows.Scan)
			event = request.event(now, false, s.speed)
			return err
		})
	})
	return event, err
}

// supersede ends the create or update that a resource is busy with, if its service accepts writes meanwhile. Cloud Control never does.
func (o *operation) supersede(row *resourceRow) error {
	if o.route != routeDirect || row.deletedAt.Valid || !resourcetype.WritableWhileUnstable(o.typeName) {
		return apiError(codeConcurrent, "Another operation is in progress on the %s", o.typeName)
	}

	now := millis(o.now)
	row.createdAt = min(row.createdAt, now)
	row.changed = min(row.changed, now)
	return o.tx.exec(`UPDATE resources SET born = ?, changed = ? WHERE id = ?`, row.createdAt, row.changed, row.id)
}
