package audit

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Filter selects runs from the audit trail. An empty field matches every run.
type Filter struct {
	// RunID selects a single run. If RunID is set, the Since field is not needed.
	RunID string    `json:"runId,omitempty"`
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// By, ApprovedBy and Role are matched as case-insensitive substrings of a principal, a name or a role's ARN.
	By         string `json:"by,omitempty"`
	ApprovedBy string `json:"approvedBy,omitempty"`
	Role       string `json:"role,omitempty"`
	// Commit matches a run whose git commit hash begins with this text.
	Commit string `json:"commit,omitempty"`
	// Assembly matches a run whose cloud assembly's hash begins with this text.
	Assembly string `json:"assembly,omitempty"`
	Option   string `json:"option,omitempty"`
	// Stack selects runs by stack. Only its non-empty fields are compared.
	Stack addrs.StackRef `json:"stack,omitzero"`
	// Except lists the commands to leave out.
	Except []runlog.Command `json:"except,omitempty"`
	Limit  int              `json:"limit,omitempty"`
}

// Matches reports whether the filter selects a run.
func (f Filter) Matches(h runlog.Header) bool {
	a := h.Audit
	if a == nil || h.CreatedAt.Before(f.Since) || !f.Until.IsZero() && h.CreatedAt.After(f.Until) || slices.Contains(f.Except, h.Command) {
		return false
	}
	has := func(text, part string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(part)) }
	begins := func(hash, start string) bool { return strings.HasPrefix(hash, strings.ToLower(start)) }
	approved := func(r runlog.Review) bool {
		return r.Approved && (has(r.Principal, f.ApprovedBy) || has(Reviewer(r), f.ApprovedBy) || has(r.Name, f.ApprovedBy))
	}
	stack := func(s runlog.AuditedStack) bool {
		want := addrs.StackRef{Account: cmp.Or(f.Stack.Account, s.Account), Region: cmp.Or(f.Stack.Region, s.Region), Name: cmp.Or(f.Stack.Name, s.Name)}
		return s.StackRef == want && has(s.Role, f.Role)
	}
	return (f.RunID == "" || f.RunID == h.RunID) &&
		(has(a.Principal, f.By) || has(Requester(a), f.By) || has(a.Name, f.By) || has(a.Credentials, f.By)) &&
		(f.ApprovedBy == "" || slices.ContainsFunc(a.Reviews, approved)) &&
		(f.Role == "" && f.Stack == addrs.StackRef{} || slices.ContainsFunc(a.Stacks, stack)) &&
		(f.Option == "" || slices.ContainsFunc(a.Options, func(o string) bool { return strings.EqualFold(o, f.Option) })) &&
		begins(a.Commit, f.Commit) && begins(a.Assembly, f.Assembly)
}

// firstRecord is the lower bound for searches. No audit record is older.
var firstRecord = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// folders returns the date-based key prefixes under which matching records may be stored, newest first.
func (f Filter) folders(now time.Time) (list []string) {
	if f.RunID != "" {
		// Audit records are stored under the date on which the run was accepted. That time is within a day of the timestamp in the run ID,
		// so search the day before and the day after too.
		day, err := time.Parse("20060102", f.RunID[:min(len(f.RunID), 8)])
		if err != nil {
			return nil
		}
		for offset := 1; offset >= -1; offset-- {
			list = append(list, day.AddDate(0, 0, offset).Format(dayTime))
		}
		return list
	}
	last := now.UTC()
	if !f.Until.IsZero() && f.Until.Before(now) {
		last = f.Until.UTC()
	}
	for month := time.Date(last.Year(), last.Month(), 1, 0, 0, 0, 0, time.UTC); ; month = month.AddDate(0, -1, 0) {
		list = append(list, month.Format(monthTime))
		if !month.After(f.Since) || !month.After(firstRecord) {
			return list
		}
	}
}

// matchesKey reports whether an audit record may match the filter, judging only by its S3 key. This avoids reading records that can't
// match.
func (f Filter) matchesKey(file *layout.Entry, key string) bool {
	stamp := file.Value(key, "time")
	runID := file.Value(key, "run")
	at, err := time.Parse(keyTime, stamp)
	return err == nil && (f.RunID == "" || f.RunID == runID) && !at.Before(f.Since.Truncate(time.Millisecond)) && (f.Until.IsZero() || !at.After(f.Until))
}
