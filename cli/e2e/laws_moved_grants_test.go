package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// holderKind is a resource that holds grants. first and second are unrelated grants, and wider allows more than second.
type holderKind struct {
	typeName, properties string
	first, second, wider string
}

var (
	roleHolder = holderKind{
		"AWS::IAM::Role", `"RoleName": "NAME", ` + trusting("lambda.amazonaws.com"),
		`"Effect": "Allow", "Action": "s3:GetObject"`, `"Effect": "Allow", "Action": "sqs:SendMessage"`, `"Effect": "Allow", "Action": "sqs:*"`,
	}
	functionHolder = holderKind{
		"AWS::Lambda::Function", `"FunctionName": "NAME", ` + function,
		`"Principal": "sns.amazonaws.com"`, `"Principal": "s3.amazonaws.com", "SourceAccount": "111111111111"`, `"Principal": "s3.amazonaws.com"`,
	}
	securityGroupHolder = holderKind{
		"AWS::EC2::SecurityGroup", `"GroupDescription": "NAME", "VpcId": "vpc-0000000000000000a"`,
		`"CidrIp": "10.0.0.0/16"`, `"CidrIp": "192.168.0.0/24"`, `"CidrIp": "192.168.0.0/16"`,
	}
)

// grantForm is a way to declare a grant: as a resource of the type, or as an item of the holder's list. NOTE has no effect on access.
type grantForm struct{ typeName, list, text string }

const (
	grantDocument = `"PolicyDocument": {"Statement": [{"Sid": "NOTE", "Resource": "*", GRANT}]}`
	grantRule     = `"Description": "NOTE", "IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, GRANT`
)

var (
	asPolicy        = grantForm{typeName: "AWS::IAM::Policy", text: `"PolicyName": "NAME", "Roles": [HOLDER], ` + grantDocument}
	asRolePolicy    = grantForm{typeName: "AWS::IAM::RolePolicy", text: `"PolicyName": "NAME", "RoleName": HOLDER, ` + grantDocument}
	asManagedPolicy = grantForm{typeName: "AWS::IAM::ManagedPolicy", text: `"ManagedPolicyName": "NAME", "Roles": [HOLDER], ` + grantDocument}
	inRole          = grantForm{list: "Policies", text: `"PolicyName": "NAME", ` + grantDocument}
	asPermission    = grantForm{typeName: "AWS::Lambda::Permission", text: `"FunctionName": HOLDER, "Action": "lambda:InvokeFunction", GRANT`}
	asRule          = grantForm{typeName: "AWS::EC2::SecurityGroupIngress", text: `"GroupId": HOLDER, ` + grantRule}
	inSecurityGroup = grantForm{list: "SecurityGroupIngress", text: grantRule}
	asEgressRule    = grantForm{typeName: "AWS::EC2::SecurityGroupEgress", text: asRule.text}
	asInlineEgress  = grantForm{list: "SecurityGroupEgress", text: grantRule}
)

// grantMove takes a grant from one form to another.
type grantMove struct {
	holderKind
	from, to grantForm
}

var grantMoves = map[string]grantMove{
	"from a policy to a managed policy":         {roleHolder, asPolicy, asManagedPolicy},
	"from a managed policy to another":          {roleHolder, asManagedPolicy, asManagedPolicy},
	"from the role to a managed policy":         {roleHolder, inRole, asManagedPolicy},
	"from the role to a policy":                 {roleHolder, inRole, asPolicy},
	"from a policy to the role":                 {roleHolder, asPolicy, inRole},
	"from a policy to a role policy":            {roleHolder, asPolicy, asRolePolicy},
	"from a Lambda permission to another":       {functionHolder, asPermission, asPermission},
	"from the security group to a rule":         {securityGroupHolder, inSecurityGroup, asRule},
	"from a rule to the security group":         {securityGroupHolder, asRule, inSecurityGroup},
	"from the security group to an egress rule": {securityGroupHolder, asInlineEgress, asEgressRule},
	"from an egress rule to the security group": {securityGroupHolder, asEgressRule, asInlineEgress},
}

// declaredGrant is a grant of a template. Its holder is the resource Holder, unless it has the logical ID of another or an expression.
type declaredGrant struct {
	grantForm
	id, grant                string
	holder, expression, note string
	retained                 bool
}

func (g declaredGrant) holderID() string { return cmp.Or(g.holder, "Holder") }

// declaredBy returns the logical ID of the resource that has the grant.
func (g declaredGrant) declaredBy() string {
	if g.list != "" {
		return g.holderID()
	}
	return g.id
}

func (g declaredGrant) properties() string {
	holder := cmp.Or(g.expression, refTo(g.holderID()))
	return strings.NewReplacer("NAME", strings.ToLower(g.id), "HOLDER", holder, "GRANT", g.grant, "NOTE", cmp.Or(g.note, "Plain")).Replace(g.text)
}

func (g declaredGrant) resource() string {
	policy := "Delete"
	if g.retained {
		policy = "Retain"
	}
	return fmt.Sprintf(`%q: {"Type": %q, "DeletionPolicy": %q, "Properties": {%s}}`, g.id, g.typeName, policy, g.properties())
}

// grantApp is a version of an app. The stack App has the holders Holder and Other, and exports the first.
type grantApp struct {
	grants []declaredGrant
	// ofHolder has further properties of Holder, and resource and output are further entries of App.
	ofHolder, resource, output string
	// inner is the template of a nested stack, and later that of a stack that depends on App.
	inner, later string
}

func (w groupWorld) synthGrants(kind holderKind, app grantApp) {
	w.Helper()
	resources := []string{cmp.Or(app.resource, spareTopic)}
	for _, id := range []string{"Holder", "Other"} {
		properties := strings.ReplaceAll(kind.properties, "NAME", id)
		if id == "Holder" {
			properties += app.ofHolder
		}

		lists := map[string][]string{}
		for _, g := range app.grants {
			if g.list != "" && g.holderID() == id {
				lists[g.list] = append(lists[g.list], "{"+g.properties()+"}")
			}
		}
		for name, items := range lists {
			properties += fmt.Sprintf(", %q: [%s]", name, strings.Join(items, ","))
		}
		resources = append(resources, fmt.Sprintf(`%q: {"Type": %q, "Properties": {%s}}`, id, kind.typeName, properties))
	}
	for _, g := range app.grants {
		if g.list == "" {
			resources = append(resources, g.resource())
		}
	}

	outputs := `"Shared": {"Value": {"Ref": "Holder"}, "Export": {"Name": "holder"}}, "Plain": {"Value": ` + cmp.Or(app.output, `"text"`) + `}`
	stacks := []string{"App", `{"Resources": {` + strings.Join(resources, ",") + `}, "Outputs": {` + outputs + `}}`}
	if app.later != "" {
		stacks = append(stacks, "Later<App", app.later)
	}
	w.write("inner.json", app.inner)
	w.synth(stacks...)
}

// moveCase is an edit of an app. broadens has the logical ID of each broadening change that its plan must list.
type moveCase struct {
	before, after grantApp
	broadens      []string
	// flags replace the holder, which may then have broadening changes of its own.
	flags string
}

func granting(grants ...declaredGrant) grantApp { return grantApp{grants: grants} }

// cases returns the plain move, and each variation of it that the forms allow.
func (m grantMove) cases() map[string]moveCase {
	source := declaredGrant{grantForm: m.from, id: "Old", grant: m.first}
	target := declaredGrant{grantForm: m.to, id: "New", grant: m.first}
	all := map[string]moveCase{"one holder": {before: granting(source), after: granting(target)}}
	stops := func(name string, edit func(c *moveCase, source, target *declaredGrant)) {
		c := moveCase{before: granting(source), after: granting(target)}
		edit(&c, &c.before.grants[0], &c.after.grants[0])
		if c.broadens == nil {
			c.broadens = []string{c.after.grants[0].declaredBy()}
		}
		all[name] = c
	}

	stops("another holder", func(_ *moveCase, _, target *declaredGrant) { target.holder = "Other" })
	stops("one of two grants widens", func(c *moveCase, _, _ *declaredGrant) {
		wider := declaredGrant{grantForm: m.to, id: "Wider", grant: m.wider}
		c.before.grants = append(c.before.grants, declaredGrant{grantForm: m.from, id: "Narrow", grant: m.second})
		c.after.grants = append(c.after.grants, wider)
		c.broadens = []string{wider.declaredBy()}
	})
	stops("an unchanged source", func(c *moveCase, source, _ *declaredGrant) { c.after.grants = append(c.after.grants, *source) })
	stops("an updated source that keeps the grant", func(c *moveCase, source, _ *declaredGrant) {
		updated := *source
		updated.note = "Updated"
		c.after.grants = append(c.after.grants, updated)
	})
	stops("a replaced holder", func(c *moveCase, _, _ *declaredGrant) { c.flags = " --recreate Holder --replace" })
	if m.from.list == "" {
		stops("a retained source", func(_ *moveCase, source, _ *declaredGrant) { source.retained = true })
	}

	if m.to.list == "" {
		stops("an unknown holder", func(c *moveCase, _, target *declaredGrant) {
			target.expression = settingValue
			c.after.resource = strings.Replace(ssmSetting, "TEXT", refTo("Holder"), 1)
		})
		stops("another stack", func(c *moveCase, _, target *declaredGrant) {
			target.expression = `{"Fn::ImportValue": "holder"}`
			c.after = grantApp{later: templateWith(target.resource())}
			c.broadens = []string{"New"}
		})
		stops("a nested stack", func(c *moveCase, _, target *declaredGrant) {
			target.expression = refTo("V")
			c.after = grantApp{
				resource: strings.Replace(changingInner, `"TemplateURL"`, `"Parameters": {"V": {"Ref": "Holder"}}, "TemplateURL"`, 1),
				inner:    strings.Replace(withParameter(`"Type": "String"`), "READER", target.resource(), 1),
			}
			c.broadens = []string{"New"}
		})
	}

	if m.to == asManagedPolicy {
		stops("an existing managed policy", func(c *moveCase, _, _ *declaredGrant) {
			c.before.grants = append(c.before.grants, declaredGrant{grantForm: m.to, id: "New", grant: m.second})
		})
		stops("a resource refers to the policy", func(c *moveCase, _, _ *declaredGrant) { c.after.resource = valueUser(refTo("New")) })
		stops("a resource names the policy", func(c *moveCase, _, _ *declaredGrant) {
			c.after.resource = valueUser(`{"Fn::Sub": "arn:aws:iam::${AWS::AccountId}:policy/new"}`)
		})
		stops("an output refers to the policy", func(c *moveCase, _, _ *declaredGrant) { c.after.output = `{"Fn::GetAtt": ["New", "PolicyArn"]}` })
		stops("an output names the policy", func(c *moveCase, _, _ *declaredGrant) { c.after.output = `"new"` })
		all["a resource waits for the policy"] = moveCase{
			before: granting(source),
			after:  grantApp{grants: []declaredGrant{target}, resource: `"Spare": {"Type": "AWS::SNS::Topic", "DependsOn": "New"}`},
		}
	}

	if m.holderKind == roleHolder {
		stops("a Deny", func(c *moveCase, source, target *declaredGrant) {
			source.grant = strings.Replace(m.first, "Allow", "Deny", 1)
			target.grant = source.grant
			c.broadens = []string{source.declaredBy()}
		})
		stops("a removed boundary", func(c *moveCase, _, _ *declaredGrant) {
			c.before.ofHolder = `, "PermissionsBoundary": "arn:aws:iam::aws:policy/ReadOnlyAccess"`
			c.broadens = []string{"Holder"}
		})
	}
	return all
}

// plannedGains returns the logical ID of each broadening change of the app's plan, and of each gain that the plan shows. It also counts the
// losses.
func (w groupWorld) plannedGains(flags string) (broadens, gains []string, losses int) {
	w.Helper()
	text, _ := w.execute(append(strings.Fields("diff --all --json"+flags), "--app", w.app)...)
	var planned views.DiffDocument
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&planned); err != nil || !planned.Differences {
		w.Fatal(err, text)
	}

	for _, stack := range planned.Stacks {
		for _, b := range stack.Broadened {
			broadens = append(broadens, b.LogicalID)
		}
		for _, a := range stack.Access {
			if a.Gains {
				gains = append(gains, a.LogicalID)
			} else {
				losses++
			}
		}
	}
	return broadens, gains, losses
}

func (c moveCase) check(t *testing.T, kind holderKind) {
	w := newGroupWorld(t)
	w.synthGrants(kind, c.before)
	w.expect(0, deployAll)
	w.synthGrants(kind, c.after)

	broadens, gains, losses := w.plannedGains(c.flags)
	if c.flags != "" {
		if !slices.Contains(broadens, c.broadens[0]) {
			t.Errorf("%v broaden access, want %s among them", broadens, c.broadens[0])
		}
		return
	}
	if !slices.Equal(broadens, c.broadens) {
		t.Fatalf("%v broaden access, want %v", broadens, c.broadens)
	}
	if !slices.Equal(gains, c.broadens) {
		t.Errorf("the plan shows gains of %v, want %v", gains, c.broadens)
	}

	const unattended = "deploy --all --require-approval broadening"
	if len(c.broadens) > 0 {
		w.expect(1, unattended, "approval")
		return
	}
	if losses > 0 {
		t.Errorf("the plan shows %d losses, want none", losses)
	}
	w.expect(0, unattended)
}

func TestAGrantThatOnlyMovesIsNoGainInEveryForm(t *testing.T) {
	t.Parallel()
	for i, moveName := range slices.Sorted(maps.Keys(grantMoves)) {
		m := grantMoves[moveName]
		cases := m.cases()
		for j, caseName := range slices.Sorted(maps.Keys(cases)) {
			if sample.Has(t, i+j, len(grantMoves)) {
				t.Run(moveName+" with "+caseName, func(t *testing.T) { cases[caseName].check(t, m.holderKind) })
			}
		}
	}
}

func TestAStatementThatMovesToATrustPolicyIsAGain(t *testing.T) {
	const statement = `"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}`
	w := newGroupWorld(t)
	w.synthGrants(roleHolder, granting(declaredGrant{grantForm: asPolicy, id: "Old", grant: statement}))
	w.expect(0, deployAll)

	trusts := roleHolder
	trusts.properties = `"RoleName": "NAME", ` + trusting("ec2.amazonaws.com")
	w.synthGrants(trusts, grantApp{})
	if broadens, _, _ := w.plannedGains(""); !slices.Contains(broadens, "Holder") {
		t.Errorf("%v broaden access, want Holder among them", broadens)
	}
}
