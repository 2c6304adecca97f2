package sandbox

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"
)

// ProgressEvent is the status of an operation, with the same fields as in Cloud Control
// (https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/API_ProgressEvent.html). Times are seconds since 1970.
type ProgressEvent struct {
	TypeName        string  `json:"TypeName"`
	Identifier      string  `json:"Identifier,omitempty"`
	RequestToken    string  `json:"RequestToken"`
	Operation       string  `json:"Operation"`
	OperationStatus string  `json:"OperationStatus"`
	EventTime       float64 `json:"EventTime"`
	// ResourceModel is the resource as JSON, without write-only properties. It is set after a successful create or update.
	ResourceModel string `json:"ResourceModel,omitempty"`
	StatusMessage string `json:"StatusMessage,omitempty"`
	ErrorCode     string `json:"ErrorCode,omitempty"`
	// RetryAfter is when to poll next, while the operation runs.
	RetryAfter float64 `json:"RetryAfter,omitempty"`
}

// requestRow is the database row of an operation. The outcome is stored in advance, with the time from which clients can see it.
type requestRow struct {
	token       string
	caller      Caller
	route       route
	clientToken string
	digest      string
	operation   string
	typeName    string
	identifier  string
	status      string
	failure     failure
	model       string
	resource    int64
	started     int64
	due         int64
}

const requestColumns = `token, account, region, route, coalesce(client_token, ''), digest, operation, type, identifier, status, code, message, model, coalesce(resource, 0), started, due`

func scanRequest(scan func(...any) error) (requestRow, error) {
	var r requestRow
	err := scan(&r.token, &r.caller.Account, &r.caller.Region, &r.route, &r.clientToken, &r.digest, &r.operation, &r.typeName, &r.identifier,
		&r.status, &r.failure.code, &r.failure.message, &r.model, &r.resource, &r.started, &r.due)
	return r, err
}

func (r *requestRow) insert(tx *tx) error {
	var client any
	if r.clientToken != "" {
		client = r.clientToken
	}
	return tx.exec(`INSERT INTO requests (token, account, region, route, client_token, digest, operation, type, identifier, status, code, message, model, resource, started, due)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
		r.token, r.caller.Account, r.caller.Region, r.route, client, r.digest, r.operation, r.typeName, r.identifier, r.status, r.failure.code,
		r.failure.message, r.model, r.resource, r.started, r.due)
}

// finished reports whether the operation's simulated duration has passed, so that clients can see its outcome.
func (r requestRow) finished(now time.Time) bool {
	return r.status == statusCancelled || r.due <= millis(now)
}

// event returns the operation's progress. first is true for the response to the request that starts the operation. That response is always
// IN_PROGRESS, because even instant operations are asynchronous.
//
// RetryAfter is based on the time that would remain on real AWS. A client should divide that delay by speed, the factor by which the
// sandbox is faster than AWS. The client then polls just when the simulated operation ends.
func (r requestRow) event(now time.Time, first bool, speed float64) ProgressEvent {
	e := ProgressEvent{
		TypeName: r.typeName, Identifier: r.identifier, RequestToken: r.token, Operation: r.operation, EventTime: seconds(r.started),
		OperationStatus: r.status, ResourceModel: r.model, StatusMessage: r.failure.message, ErrorCode: r.failure.code,
	}
	if first || !r.finished(now) {
		e.OperationStatus = statusInProgress
		e.ResourceModel = ""
		e.StatusMessage = ""
		e.ErrorCode = failureNone
		if first && r.operation == opCreate {
			e.Identifier = "" // the identifier is unknown, because no resource handler has run yet
		}
		if r.status == statusFailed && r.operation == opCreate {
			e.Identifier = ""
		}
		left := time.Duration(r.due-millis(now)) * time.Millisecond
		if speed > 0 {
			left = time.Duration(float64(left) * speed)
		}
		left = min(left, longestPollHint)
		// Only Cloud Control has a minimum delay between polls. Most of the services' own APIs return as soon as they are done.
		if r.route != routeDirect {
			left = max(left, shortestPollHint)
		}
		if r.finished(now) {
			left = 0
		}
		e.RetryAfter = seconds(millis(now.Add(left)))
	}
	return e
}

func seconds(millis int64) float64 { return float64(millis) / 1000 }

// replay finds an earlier request with the same client token, so that a retry gets that request's result. A token is forgotten after 36
// hours.
func replay(tx *tx, m mutation, digest string, now time.Time) (requestRow, bool, error) {
	if m.clientToken == "" {
		return requestRow{}, false, nil
	}
	if err := tx.exec(`UPDATE requests SET client_token = NULL WHERE account = ? AND region = ? AND client_token = ? AND started <= ?`,
		m.caller.Account, m.caller.Region, m.clientToken, millis(now.Add(-tokenTTL))); err != nil {
		return requestRow{}, false, err
	}
	var found []requestRow
	err := tx.rows(`SELECT `+requestColumns+` FROM requests WHERE account = ? AND region = ? AND client_token = ?`,
		[]any{m.caller.Account, m.caller.Region, m.clientToken}, func(rows *sql.Rows) error {
			r, err := scanRequest(rows.Scan)
			found = append(found, r)
			return err
		})
	if err != nil || len(found) == 0 {
		return requestRow{}, false, err
	}
	if found[0].digest != digest {
		return requestRow{}, false, apiError(codeTokenConflict, "client token has already been used in another resource request")
	}
	return found[0], true, nil
}

// status returns the progress of the create, update or delete that has the given request token.
func (s *Sandbox) status(caller Caller, r route, token string) (ProgressEvent, error) {
	reader, err := s.db.reader(context.Background(), `SELECT `+requestColumns+` FROM requests WHERE token = ? AND account = ? AND region = ? AND route = ?`)
	if err != nil {
		return ProgressEvent{}, err
	}
	q, err := scanRequest(reader.QueryRow(token, caller.Account, caller.Region, r).Scan)
	if errors.Is(err, sql.ErrNoRows) {
		return ProgressEvent{}, apiError(codeRequestNotFound, "Request with token %s was not found", token)
	}
	if err != nil {
		return ProgressEvent{}, err
	}
	return q.event(s.now(), false, s.speed), nil
}

// requestFilter selects operations by kind and status; an empty list selects all.
type requestFilter struct{ operations, statuses []string }

// requests returns a page of a caller's Cloud Control operations, newest first. It also returns the offset of the next page, or 0 after
// the last page.
func (s *Sandbox) requests(caller Caller, f requestFilter, offset, limit int) (events []ProgressEvent, next int, err error) {
	rows, err := s.db.read.Query(`SELECT `+requestColumns+` FROM requests WHERE account = ? AND region = ? AND route = ? ORDER BY started DESC, token`,
		caller.Account, caller.Region, routeCloudControl)
	if err != nil {
		return nil, 0, err
	}
	now := s.now()
	seen := 0
	err = eachRow(rows, func(rows *sql.Rows) error {
		r, err := scanRequest(rows.Scan)
		if err != nil {
			return err
		}
		e := r.event(now, false, s.speed)
		if len(f.operations) > 0 && !slices.Contains(f.operations, e.Operation) || len(f.statuses) > 0 && !slices.Contains(f.statuses, e.OperationStatus) {
			return nil
		}
		seen++
		switch {
		case seen <= offset:
		case len(events) < limit:
			events = append(events, e)
		case next == 0:
			next = offset + limit
		}
		return nil
	})
	return events, next, err
}
