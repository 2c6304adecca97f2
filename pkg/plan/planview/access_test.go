package planview

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestAGrantOfSeveralRolesIsShownOnce(t *testing.T) {
	var v plan.StackView
	for _, role := range []string{"${A}", "${B}"} {
		v.Access = append(v.Access,
			diff.AccessChange{Gains: true, Who: []string{"Service: lambda"}, Actions: []string{"sts:AssumeRole"}, On: []string{role}},
			diff.AccessChange{Gains: true, Who: []string{role}, Actions: []string{"policy Basic"}},
			diff.AccessChange{Who: []string{role}, Actions: []string{"s3:GetObject"}, On: []string{role + "/*"}},
		)
	}
	want := []string{
		"Service: lambda gains sts:AssumeRole on A, B", "A, B gain policy Basic",
		"A loses s3:GetObject on the objects of A", "B loses s3:GetObject on the objects of B",
	}
	if d := cmp.Diff(want, collections.Map(viewOf(v, Options{}).Access, Access.Sentence)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if n := len(viewOf(v, Options{Unfolded: true}).Access); n != len(v.Access) {
		t.Errorf("the unfolded view has %d changes of access, want %d", n, len(v.Access))
	}
}

func TestANegatedElementIsSpelledOut(t *testing.T) {
	v := plan.StackView{Access: []diff.AccessChange{{Who: []string{"${A}"}, Actions: []string{"not: s3:Get*, s3:List*"}, On: []string{"not: ${B}"}}}}
	got := viewOf(v, Options{}).Access[0].Sentence()
	if want := "A loses every action except (s3:Get*, s3:List*) on every resource except (${B})"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if kept := v.Access[0].Actions[0]; kept != "not: s3:Get*, s3:List*" {
		t.Errorf("the plan has changed to %q", kept)
	}
}

func TestFoldingNeitherLosesNorInventsAGrant(t *testing.T) {
	combinations := func(list []Access) (all map[string]bool, changes int) {
		all = map[string]bool{}
		for _, a := range list {
			changes += len(a.Resources)
			on := a.On
			if len(on) == 0 {
				on = []string{"nothing"}
			}
			for _, who := range a.Who {
				for _, resource := range on {
					all[fmt.Sprintln(a.Gains, who, a.Actions, resource, a.If, a.Note)] = true
				}
			}
		}
		return all, changes
	}
	rapid.Check(t, func(t *rapid.T) {
		term := rapid.SampledFrom([]string{"a", "b", "c"})
		rare := rapid.SampledFrom([]string{"", "", "", "x"})
		v := plan.StackView{Access: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) diff.AccessChange {
			return diff.AccessChange{
				Gains: rapid.Bool().Draw(t, "gains"), Who: rapid.SliceOfN(term, 1, 2).Draw(t, "who"), Actions: []string{rare.Draw(t, "action")},
				On: rapid.SliceOfN(term, 0, 2).Draw(t, "on"), If: rare.Draw(t, "if"), Note: rare.Draw(t, "note"),
			}
		}), 0, 30).Draw(t, "changes")}
		want, _ := combinations(viewOf(v, Options{Unfolded: true}).Access)
		if got, changes := combinations(viewOf(v, Options{}).Access); !maps.Equal(got, want) || changes != len(v.Access) {
			t.Fatalf("%d of %d changes are counted (-want +got):\n%s", changes, len(v.Access), cmp.Diff(want, got))
		}
	})
}

func TestAccessIsWrittenOnceAndBriefly(t *testing.T) {
	const oldARN, newARN = "arn:aws:sns:eu-west-1:111122223333:old", "${Shop/News.Arn}"
	change := func(gains bool, who, on string, actions ...string) diff.AccessChange {
		return diff.AccessChange{LogicalID: idOf("Role"), Gains: gains, Who: []string{who}, Actions: actions, On: strings.Fields(on)}
	}
	edit := func(c diff.AccessChange, typeName, condition, note string) diff.AccessChange {
		c.Type = typeName
		c.If = condition
		c.Note = note
		return c
	}
	gain := change(true, "${Role}", newARN, "sns:Publish")
	loss := change(false, "${Role}", oldARN, "sns:Publish")
	const gained, lost = "Role gains sns:Publish on Shop/News", "Role loses sns:Publish on Shop/News"
	for name, c := range map[string]struct {
		access []diff.AccessChange
		want   []string
	}{
		"a replaced resource of another stack": {[]diff.AccessChange{gain, loss}, []string{"Role keeps its access to the replaced Shop/News"}},
		"a first grant on a replaced resource": {[]diff.AccessChange{gain}, []string{gained}},
		"another condition":                    {[]diff.AccessChange{gain, edit(loss, "", "x", "")}, []string{gained, lost + " if x"}},
		"another holder": {
			[]diff.AccessChange{gain, change(false, "${Other}", oldARN, "sns:Publish")}, []string{gained, "Other loses sns:Publish on Shop/News"},
		},
		"more actions": {
			[]diff.AccessChange{change(true, "${Role}", newARN, "sns:Publish", "kms:Decrypt", "sns:Subscribe"), loss},
			[]string{"Role gains sns:{Publish, Subscribe}, kms:Decrypt on Shop/News", lost},
		},
		"another old resource": {
			[]diff.AccessChange{gain, change(false, "${Role}", oldARN+"er", "sns:Publish")}, []string{gained, "Role loses sns:Publish on " + oldARN + "er"},
		},
		"a grant that the diff calls kept": {
			[]diff.AccessChange{{Gains: true, Who: gain.Who, Actions: gain.Actions, On: []string{newARN, newARN + ":*"}, Kept: []string{newARN}}},
			[]string{"Role gains sns:Publish on " + newARN + ":*", "Role keeps its access to the replaced Shop/News"},
		},
		"a key's own policy": {
			[]diff.AccessChange{{LogicalID: "Key", Type: "AWS::KMS::Key", Gains: true, Who: gain.Who, Actions: []string{"kms:Decrypt"}, On: []string{"*"}}},
			[]string{"Role gains kms:Decrypt on Key"},
		},
		"a lost guard": {
			[]diff.AccessChange{{Gains: true, Who: []string{"${Get}"}, Actions: []string{"requests without a login"}, Setting: "AuthorizationType"}},
			[]string{"Get now allows requests without a login (AuthorizationType)"},
		},
		"a new role": {
			[]diff.AccessChange{
				change(true, "Service: lambda.amazonaws.com", "${Role}", "sts:AssumeRole"),
				change(true, "${Role}", "", "policy arn:aws:iam::aws:policy/service-role/Basic", "policy arn:aws:iam::111122223333:policy/Own"),
			},
			[]string{"Role is a new role for lambda.amazonaws.com, with AWS policy Basic, with policy arn:aws:iam::111122223333:policy/Own"},
		},
		"a new role that trusts an account": {
			[]diff.AccessChange{change(true, "AWS: 444455556666", "${Role}", "sts:AssumeRole")}, []string{"AWS: 444455556666 gains sts:AssumeRole on Role"},
		},
		"a new Deny": {
			[]diff.AccessChange{edit(change(false, "AWS: *", "${Files.Arn} ${Files.Arn}/*", "s3:*"), "", "", newDeny)},
			[]string{"AWS: * is denied s3:* on Files and its objects"},
		},
		"a Lambda permission": {
			[]diff.AccessChange{edit(change(true, "s3.amazonaws.com", "${Fn.Arn}", "lambda:InvokeFunction"), "AWS::Lambda::Permission", oldARN+" 111122223333", "")},
			[]string{"s3.amazonaws.com gains lambda:InvokeFunction on Fn if SourceArn: " + oldARN + " SourceAccount: 111122223333"},
		},
	} {
		views := Of([]plan.StackView{
			{Stack: "Web", Access: c.access, Changes: []diff.Change{{LogicalID: idOf("Role"), Action: diff.ActionCreate, Origin: construct.NewOrigin("Web/Role/Resource", "")}}},
			{
				Stack: "Shop", Changes: []diff.Change{at("News", "replace", edited)},
				Outputs: []diff.OutputChange{{Name: "ExportsOutputFnGetAtt" + idOf("News") + "Arn0A1B2C3D", Kind: "modify", Old: oldARN, Unknown: true}},
			},
		}, Options{})
		if d := cmp.Diff(c.want, collections.Map(views[0].Access, Access.Sentence)); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}

func TestGrantsThatDifferOnlyInTheirSourceShareARow(t *testing.T) {
	const own = "arn:aws:execute-api:eu-west-1:111122223333:${Api}/${Api/Stage}/"
	const foreign = "arn:aws:execute-api:eu-west-1:444455556666:a1/prod/"
	v := plan.StackView{Account: "111122223333"}
	for _, source := range []string{own + "GET/users", "", foreign + "GET/a", foreign + "GET/b", own + "POST/users/*"} {
		v.Access = append(v.Access, diff.AccessChange{
			Type: "AWS::Lambda::Permission", Gains: true, Who: []string{"api"}, Actions: []string{"invoke"}, On: []string{"${Handler}"}, If: source,
		})
	}

	const grant = "api gains invoke on Handler"
	want := []string{
		grant + " if SourceArn: " + own + "{GET/users, POST/users/*}", grant,
		grant + " if SourceArn: " + foreign + "GET/a", grant + " if SourceArn: " + foreign + "GET/b",
	}
	if d := cmp.Diff(want, collections.Map(viewOf(v, Options{}).Access, Access.Sentence)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestARemovedDenyReadsAsALiftedRestriction(t *testing.T) {
	const outside = "changed outside Slipway"
	gain := func(note string) []diff.AccessChange {
		return []diff.AccessChange{{LogicalID: "Policy", Gains: true, Who: []string{"AWS: *"}, Actions: []string{"s3:*"}, On: []string{"${Files}"}, Note: note}}
	}
	broadening := func(allows, note string) diff.Broadening {
		return diff.Broadening{LogicalID: "Policy", Allows: allows, To: "AWS: *", On: "${Files}", Note: note}
	}
	const lifted = "AWS: * is no longer denied s3:* on Files"

	for name, c := range map[string]struct {
		view plan.StackView
		want string
	}{
		"in a deploy":  {plan.StackView{Access: gain(removedDeny)}, lifted},
		"in a destroy": {plan.StackView{Broadened: []diff.Broadening{broadening(liftedPrefix+"s3:*", "")}}, lifted},
		"in the live values": {
			plan.StackView{Access: gain(outside), Broadened: []diff.Broadening{broadening(liftedPrefix+"s3:*", outside)}}, lifted + " (" + outside + ")",
		},
		"a grant beside it stays a gain": {
			plan.StackView{Access: gain(outside), Broadened: []diff.Broadening{broadening(liftedPrefix+"s3:*", outside), broadening("s3:*", outside)}},
			"AWS: * gains s3:* on Files (" + outside + ")",
		},
	} {
		if got := viewOf(c.view, Options{}).Access[0].Sentence(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheLossesOfADeletedRoleTakeOneRow(t *testing.T) {
	role := with(at("Old", diff.ActionDelete), func(c *diff.Change) { c.Type = "AWS::IAM::Role" })
	access := []diff.AccessChange{
		{LogicalID: "Policy", Gains: true, Who: []string{"${Old}"}, Actions: []string{"sns:Publish"}, On: []string{"*"}},
		{LogicalID: role.LogicalID, Who: []string{"Service: lambda"}, Actions: []string{"sts:AssumeRole"}, On: []string{"${Old}"}},
		{LogicalID: "Policy", Who: []string{"${Old}", "${Other}"}, Actions: []string{"s3:GetObject"}, On: []string{"*"}},
		{LogicalID: "Bucket", Who: []string{"${Old.Arn}"}, Actions: []string{"s3:PutObject"}, On: []string{"*"}},
	}
	sentences := func(role diff.Change, o Options) []string {
		return collections.Map(viewOf(plan.StackView{Stack: "Shop", Changes: []diff.Change{role}, Access: access}, o).Access, Access.Sentence)
	}

	want := []string{"Old gains sns:Publish on *", "Other loses s3:GetObject on *", "Old is deleted, and loses all permissions"}
	if d := cmp.Diff(want, sentences(role, Options{})); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if got := sentences(role, Options{Unfolded: true}); len(got) != len(access) {
		t.Errorf("the unfolded view has only %q", got)
	}
	if got := sentences(with(role, func(c *diff.Change) { c.Retain = true }), Options{}); len(got) != len(access) {
		t.Errorf("a retained role has only %q", got)
	}
}
