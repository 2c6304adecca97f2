package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

var suggestedKinds = map[string]state.Resource{
	"queue":    {ResourceType: "AWS::SQS::Queue", Properties: map[string]any{"DelaySeconds": 5}},
	"slow":     {ResourceType: "AWS::SQS::Queue", Properties: map[string]any{"DelaySeconds": 6}},
	"kept":     {ResourceType: "AWS::SQS::Queue", DeletionPolicy: "Retain", Properties: map[string]any{"DelaySeconds": 5}},
	"volume":   {ResourceType: "AWS::EC2::Volume", DeletionPolicy: "Snapshot", Properties: map[string]any{"Size": 1}},
	"bucket":   {ResourceType: "AWS::S3::Bucket", Properties: map[string]any{"BucketName": "hidden-value"}},
	"role":     {ResourceType: "AWS::IAM::Role", Properties: map[string]any{"Path": "/"}},
	"function": {ResourceType: "AWS::Lambda::Function", PhysicalID: "f", Properties: map[string]any{"Handler": "main"}},
	"logs":     {ResourceType: "AWS::Logs::LogGroup", PhysicalID: "/aws/lambda/f", Properties: map[string]any{"RetentionInDays": 7}},
}

// suggestionsFor returns the warnings for changes such as "-S/Old:queue +S/New:queue". The stacks Dev and Prod are in different Stages.
func suggestionsFor(changes string, back ...moveBack) (lines []string) {
	d := deployment{older: olderCommit{back: back}}
	plans := map[string]*Stack{}
	for _, one := range strings.Fields(changes) {
		colon := strings.LastIndex(one, ":")
		path := one[1:colon]
		kind := one[colon+1:]
		stack, below, _ := strings.Cut(path, "/")
		if plans[stack] == nil {
			plans[stack] = &Stack{View: plan.StackView{Stack: stack}, current: &state.Record{Resources: map[string]*state.Resource{}}}
			d.plans = append(d.plans, plans[stack])
			stage := map[string]string{"Dev": "A", "Prod": "B"}[stack]
			d.req.Moves.App = append(d.req.Moves.App, moves.Stack{StackRef: addrs.StackRef{Name: stack}, Stage: stage})
		}
		p := plans[stack]
		entry := suggestedKinds[kind]
		change := diff.Change{LogicalID: strings.ReplaceAll(below, "/", ""), DeletionPolicy: entry.DeletionPolicy, Origin: construct.NewOrigin(path, "")}
		p.View.Changes = append(p.View.Changes, change)
		r := moveCandidate{stack: stack, id: change.LogicalID, typeName: entry.ResourceType, properties: entry.Properties, change: change}
		if one[0] == '+' {
			p.added = append(p.added, r)
			continue
		}
		r.deployed = &entry
		r.stateful = diff.Stateful(&entry)
		p.removed = append(p.removed, r)
		p.current.Resources[r.id] = &entry
	}
	for _, w := range d.suggestMoves().WithCode("probable_move") {
		lines = append(lines, w.Code+": "+w.Summary+": "+w.Detail)
	}
	return lines
}

func TestThePlanOfAnOlderCommitGuessesOnlyWhatNoRecordedMoveExplains(t *testing.T) {
	back := moveBack{Move: Move{From: moves.Resource{Stack: "S", LogicalID: "A"}, To: moves.Resource{Stack: "S", LogicalID: "B"}}, stateful: true}
	got := suggestionsFor("-S/A:queue +S/B:queue -S/C:bucket +S/D:bucket", back)
	if len(got) != 1 || !strings.Contains(got[0], "D looks like C") {
		t.Errorf("the warnings are %q, want only one for the bucket", got)
	}
}

func TestThePlanPointsOutRenamesAndMoves(t *testing.T) {
	const renamed = "probable_rename: B looks like A under another logical ID: both are "
	for name, c := range map[string]struct{ changes, want string }{
		"a rename":            {"-S/A:queue +S/B:queue", renamed + "AWS::SQS::Queue with the same properties; B is created and A deleted, with its data"},
		"a retained resource": {"-S/A:kept +S/B:kept", renamed + "AWS::SQS::Queue with the same properties; B is created and A stays in AWS, outside the stack"},
		"a snapshot":          {"-S/A:volume +S/B:volume", renamed + "AWS::EC2::Volume with the same properties; B is created and A deleted"},
		"another stack":       {"-S/A:bucket +R/B:bucket", "probable_move: B looks like A of stack S: a deploy creates the one and deletes the other"},
		"the same logical ID": {"-S/A:bucket +R/A:bucket", "probable_move: A looks like the resource with the same logical ID of stack S: a deploy creates the one and deletes the other"},
		"a construct": {
			"-S/A:queue -S/B:queue +S/W/A:queue +S/W/B:queue",
			"probable_rename: S/W looks like S under another path: WA is created and A deleted, with its data; the deploy also recreates at least 1 other resource",
		},
		"a type that is not stateful": {"-S/A:role +S/B:role", ""},
		"the only ones of a type":     {"-S/A:queue +S/B:slow", ""},
		"equal candidates":            {"-S/A:queue +S/B:queue +S/C:queue", ""},
		"a function, but not its log group": {
			"-S/A:function -S/A/Logs:logs +S/B:function +S/B/Logs:logs",
			"probable_rename: B looks like A under another logical ID: both are AWS::Lambda::Function with the same properties; B is created and A deleted",
		},
		"a shared provider": {"-S/AWSCDKCfnUtilsProvider/Role:role +R/AWSCDKCfnUtilsProvider/Role:role", ""},
		"the auto-delete provider": {
			"-S/Custom::S3AutoDeleteObjectsCustomResourceProvider/Role:role +R/Custom::S3AutoDeleteObjectsCustomResourceProvider/Role:role", "",
		},
		"another Stage": {"-Dev/A:queue +Prod/A:queue", ""},
	} {
		if got := strings.Join(suggestionsFor(c.changes), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALargeStackThatIsRenamedGetsFewWarnings(t *testing.T) {
	const n = 10000
	var changes strings.Builder
	for i := range n {
		fmt.Fprintf(&changes, "-S/Old%d/Q%[1]d:queue +S/New%[1]d/Q%[1]d:queue ", i)
	}
	got := suggestionsFor(changes.String())
	counts := func(line string) bool { return strings.Contains(line, fmt.Sprint(n-maxSuggestions, " more")) }
	if len(got) != maxSuggestions+1 || !slices.ContainsFunc(got, counts) {
		t.Errorf("got %d warnings, want %d and a count of the others", len(got), maxSuggestions)
	}
}
