package audit_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestSearchFindsRecordsAcrossMonthsNewestFirst(t *testing.T) {
	objects, now := &memory.Objects{}, time.Date(2027, 3, 31, 12, 0, 0, 0, time.UTC)
	web := addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "web"}
	for days, a := range map[int]runlog.Audit{
		1:   {Principal: "AROADEV:ann", Commit: "abc1234", Stacks: []runlog.AuditedStack{{StackRef: web, Role: "arn:aws:iam::111122223333:role/prod"}}},
		35:  {Name: "bob@laptop", Options: []string{"removeProtection"}, Reviews: []runlog.Review{{Principal: "AIDAOLIVIA"}}},
		400: {Principal: "AROADEV:ann", Assembly: "ff00", Reviews: []runlog.Review{{Approved: true, Principal: "AIDAOLIVIA"}}},
	} {
		// The caller chooses the timestamp in a run ID. A false timestamp must not hide the record from a search.
		h := runlog.Header{RunID: fmt.Sprint("19990101T000000000Z-", days), Command: runlog.CommandDeploy, CreatedAt: now.AddDate(0, 0, -days), Audit: &a}
		for range 2 {
			if err := audit.Write(t.Context(), objects, h); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, test := range []struct {
		filter audit.Filter
		want   string
	}{
		{audit.Filter{}, "1 35 400"},
		{audit.Filter{Limit: 2}, "1 35"},
		{audit.Filter{Since: now.AddDate(0, 0, -40), Until: now.AddDate(0, 0, -2)}, "35"},
		{audit.Filter{By: "Ann"}, "1 400"},
		{audit.Filter{By: "laptop", Option: "removeprotection"}, "35"},
		{audit.Filter{ApprovedBy: "olivia"}, "400"},
		{audit.Filter{Commit: "ABC"}, "1"},
		{audit.Filter{Assembly: "00"}, ""},
		{audit.Filter{Role: "role/prod", Stack: addrs.StackRef{Name: "web"}}, "1"},
		{audit.Filter{Stack: addrs.StackRef{Account: "444455556666"}}, ""},
		{audit.Filter{Except: []runlog.Command{runlog.CommandDeploy}}, ""},
	} {
		found, err := audit.Search(t.Context(), objects, test.filter, now)
		var ids []string
		for _, h := range found {
			ids = append(ids, strings.TrimPrefix(h.RunID, "19990101T000000000Z-"))
		}
		if got := strings.Join(ids, " "); err != nil || got != test.want {
			t.Errorf("%+v finds %q and %v, want %q", test.filter, got, err, test.want)
		}
	}
}
