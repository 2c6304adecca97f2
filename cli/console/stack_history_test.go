package console

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestASearchFindsAChangeByEachLaterNameOfItsResource(t *testing.T) {
	diffOf := func(name, former string) runDiff {
		return runDiff{Changes: []pastChange{{change: change{Name: name}, formerName: former}}}
	}

	terms := termsOf([]string{"second rename", "first rename", "update"}, []runDiff{diffOf("Mail", "Inbox"), diffOf("Inbox", "Incoming"), diffOf("Incoming", "")})

	for _, name := range []string{"Incoming", "Inbox", "Mail"} {
		if !slices.Contains(terms["update"], name) {
			t.Errorf("the update is not found by %s, but only by %q", name, terms["update"])
		}
	}
}

func TestAChangeIsFoundByItsValues(t *testing.T) {
	changed := change{Name: "Jobs", Properties: []difference{{Path: "DelaySeconds", Old: "30", New: "45"}}}

	terms := termsOf([]string{"update"}, []runDiff{{Changes: []pastChange{{change: changed}}}})

	for _, value := range []string{"30", "45"} {
		if !slices.Contains(terms["update"], value) {
			t.Errorf("the update is not found by %s, but only by %q", value, terms["update"])
		}
	}
}

func TestAFailedDeployIsRolledBackByALaterRollback(t *testing.T) {
	run := func(id string, command runlog.Command, result runlog.Result) runlog.Header {
		return runlog.Header{RunID: id, Root: id, Command: command, Result: result, Counts: runlog.Counts{Updated: 1}}
	}
	failed := run("failed", runlog.CommandDeploy, runlog.ResultFailed)
	rollback := run("rollback", runlog.CommandRollback, runlog.ResultSucceeded)
	fix := run("fix", runlog.CommandDeploy, runlog.ResultSucceeded)

	for name, c := range map[string]struct {
		runs []runlog.Header
		want string
	}{
		"a later rollback":              {[]runlog.Header{rollback, failed}, "rolled back"},
		"an earlier rollback":           {[]runlog.Header{failed, rollback}, "not rolled back"},
		"the rollback of a later fault": {[]runlog.Header{rollback, fix, failed}, "not rolled back"},
	} {
		if got := rollbackOf(failed, &history{own: c.runs}); got != c.want {
			t.Errorf("%s: the deploy is %q, want %q", name, got, c.want)
		}
	}
}
