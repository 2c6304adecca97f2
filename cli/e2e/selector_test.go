package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/internal/testsupport/testwriter"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

const (
	ownPlace    = "123456789012/us-east-1/"
	otherRegion = "123456789012/eu-west-1/"
	otherPlace  = "222222222222/eu-west-1/"
)

// writeQueues writes the assembly of a stack of queues. The delay tells them apart.
func (p project) writeQueues(dir, stack string, ids ...string) {
	var resources []string
	for i, id := range ids {
		resources = append(resources, fmt.Sprintf(`%q: {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": %d}}`, id, i+1))
	}
	testfiles.Write(p, p.Dir, dir+"/t.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
	testfiles.Write(p, p.Dir, dir+"/manifest.json", testfiles.Manifest(testfiles.Stack{ID: stack, Template: "t.json"}))
}

// eachStack calls f with every deployed stack.
func (p project) eachStack(f func(*local.Plane, stackstate.Files) error) {
	p.Helper()
	plane, err := local.Open(p.Context(), local.Options{Dir: p.Dir + "/.slipway", Region: localRegion})
	if err != nil {
		p.Fatal(err)
	}
	all, err := locate.StatesOf(plane).List(p.Context())
	for _, at := range all {
		err = errors.Join(err, f(plane, locate.StatesOf(plane).Of(at)))
	}
	if err := errors.Join(err, plane.Close()); err != nil {
		p.Fatal(err)
	}
}

// contents returns the files and the live resources of each stack.
func (p project) contents() map[string]string {
	all := map[string]string{}
	p.eachStack(func(plane *local.Plane, files stackstate.Files) error {
		rec, _, err := files.Load(p.Context())
		if err != nil {
			return err
		}
		_, journal, _ := files.LoadJournal(p.Context())
		lock, _ := files.ReadLock(p.Context())
		parts := []any{rec, journal, lock}
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			r := rec.Resources[id]
			live, gone := plane.Sandbox().Show(p.Context(), sandbox.Caller{Account: files.Account, Region: files.Region}, r.ResourceType, r.PhysicalID)
			parts = append(parts, live, gone != nil)
		}
		text, err := json.Marshal(parts)
		all[files.Account+"/"+files.Region+"/"+files.Name] = string(text)
		return err
	})
	return all
}

// twoApps deploys the apps Mine and Theirs to two accounts and two regions each. Every stack has drifted.
func twoApps(t *testing.T) project {
	p := projectIn(t, t.TempDir())
	testfiles.Write(t, p.Dir, "cdk.json", `{"app": "Mine"}`)
	p.writeQueues("grown", "Mine", "A", "B", "C")
	p.writeQueues("renamed", "Mine", "A", "Z")
	for _, app := range []string{"Mine", "Theirs"} {
		p.writeQueues(app, app, "A", "B")
		for _, account := range []string{"123456789012", "222222222222"} {
			for _, region := range []string{"us-east-1", "eu-west-1"} {
				p.Begin("deploy", "--yes", "--app", app, "--group", strings.ToLower(app), "--account", account, "--region", region).End(command.ExitDone)
			}
		}
	}
	p.eachStack(func(_ *local.Plane, files stackstate.Files) error {
		rec, etag, err := files.Load(t.Context())
		if err == nil {
			rec.Resources["A"].Properties["DelaySeconds"] = 9
			rec.Resources["A"].ObservedProperties["DelaySeconds"] = 9
			_, err = testwriter.Of(t, files).Save(t.Context(), rec, etag)
		}
		return err
	})
	return p
}

// prepareFor gives every stack something to roll back, or a lock, if the command needs that.
func (p project) prepareFor(command string) {
	p.eachStack(func(_ *local.Plane, files stackstate.Files) error {
		rec, _, err := files.Load(p.Context())
		switch {
		case err != nil:
		case command == "force-unlock":
			_, err = files.Acquire(p.Context(), "cdkd@host:1", "deploy")
		case command == "rollback":
			b := rec.Resources["B"]
			_, err = testwriter.Of(p, files).ReplaceJournal(p.Context(), &state.Journal{StackName: files.Name, Region: files.Region, Segments: []state.Segment{{
				Timestamp: 4102444800000, Reason: state.ReasonNoRollback, // It follows the successful deploy.
				Operations: []state.CompletedOperation{{LogicalID: "B", ChangeType: state.ChangeCreate, ResourceType: b.ResourceType, PhysicalID: b.PhysicalID}},
			}}}, "")
		}
		return err
	})
}

// migrate and export need CloudFormation, and select as deploy does.
func TestACommandChangesOnlyItsSelection(t *testing.T) {
	t.Parallel()
	const elsewhere = " --account 222222222222 --region eu-west-1"
	base := twoApps(t)
	for _, c := range []struct{ command, changed, says string }{
		{"deploy --all --app grown --yes", ownPlace + "Mine", ""},
		{"deploy --all --app grown --group mine --prune --yes" + elsewhere, otherPlace + "Mine", ""},
		{"deploy --all --on-drift revert --yes", ownPlace + "Mine", ""},
		{"destroy --all --yes", ownPlace + "Mine", ""},
		{"destroy Theirs --yes" + elsewhere, otherPlace + "Theirs", ""},
		{"destroy --group theirs --region eu-west-1 --yes", otherRegion + "Theirs " + otherPlace + "Theirs", ownPlace + "Theirs"},
		{"drift --all --revert --yes", ownPlace + "Mine", ownPlace + "Theirs"},
		{"drift --accept --yes" + elsewhere, otherPlace + "Mine", "Name a stack to include it"},
		{"drift Theirs --revert --app false --yes" + elsewhere, otherPlace + "Theirs", ""},
		{"rollback --yes", ownPlace + "Mine", ownPlace + "Theirs"},
		{"rollback --region eu-west-1 --yes", otherRegion + "Mine", otherPlace + "Mine"},
		{"rollback Theirs --yes" + elsewhere, otherPlace + "Theirs", ""},
		{"orphan Mine B --yes", ownPlace + "Mine", ""},
		{"refactor --app renamed --yes" + elsewhere, otherPlace + "Mine", ""},
		{"import Mine --app grown --yes", "", ""},
		{"scrub --all --yes", "", ""},
		{"gc --delete --yes", "", ""},
		{"state rm " + otherRegion + "Theirs B --yes", otherRegion + "Theirs", ""},
		{"state mv Mine B Z --yes" + elsewhere, otherPlace + "Mine", ""},
		{"force-unlock Theirs" + elsewhere, otherPlace + "Theirs", ""},
	} {
		t.Run(c.command, func(t *testing.T) {
			p := projectIn(t, t.TempDir())
			if err := os.CopyFS(p.Dir, os.DirFS(base.Dir)); err != nil {
				t.Fatal(err)
			}
			args := strings.Fields(c.command)
			p.prepareFor(args[0])
			before := p.contents()
			x := p.Begin(args...)
			x.End(command.ExitDone)
			after := p.contents()
			changed := slices.DeleteFunc(collections.UnionKeys(before, after), func(stack string) bool { return before[stack] == after[stack] })
			if got := strings.Join(changed, " "); got != c.changed || !strings.Contains(x.Stderr(), c.says) {
				t.Errorf("it has changed %q, want %q and the notice %q:\n%s", got, c.changed, c.says, x.Stderr())
			}
			if said := x.Stdout() + x.Stderr(); args[0] != "force-unlock" && strings.Count(said, "This was simulated") != 1 {
				t.Errorf("it does not say once that it was simulated:\n%s", said)
			}
		})
	}
}

// The first app has written its assembly, and exits only after the second command has ended.
func TestTwoCommandsInOneDirectoryKeepTheirAssemblies(t *testing.T) {
	t.Parallel()
	p := projectIn(t, t.TempDir())
	p.writeQueues("Dev", "Dev", "A")
	p.writeQueues("Prod", "Prod", "A")
	first := p.Begin("deploy", "--yes", "--app", `cp Dev/* "$CDK_OUTDIR"; echo written >&2; until [ -e go ]; do sleep 0.05; done`)
	first.Until("written")
	second := p.Begin("list", "--app", `cp Prod/* "$CDK_OUTDIR"`)
	second.Until("a directory of its own")
	second.End(command.ExitDone)
	third := p.Begin("synth", "--app", `cp Prod/* "$CDK_OUTDIR"`)
	third.Until("Waiting for process")
	testfiles.Write(t, p.Dir, "go", "")
	first.End(command.ExitDone)
	third.End(command.ExitDone)
	if deployed := slices.Collect(maps.Keys(p.contents())); !slices.Equal(deployed, []string{ownPlace + "Dev"}) || second.Stdout() != "Prod\n" {
		t.Errorf("the deployed stacks are %v, and the list is %q", deployed, second.Stdout())
	}
}

func TestStateIsNotCreatedWhereItExpires(t *testing.T) {
	t.Parallel()
	x := newProject(t).Begin("deploy", "--local=false", "--direct", "--state-prefix", "slipway/runs/team")
	x.Until("where objects expire")
	x.End(command.ExitFailed)
}
