package teams

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const example = `control: {account: 011122223333, region: eu-west-1}
executionPolicy: arn:aws:iam::aws:policy/AdministratorAccess
accounts:
  dev: {account: "777788889999", profile: dev, previews: true}
  prod: {account: "444455556666", profile: prod, approvers: [approvers]}
teams:
  web: {prefixes: [Dev-Web, Prod-Web], regions: [eu-west-1], github: acme/web}
  orders: {prefixes: [Orders], accounts: [dev], inbox: true, executionPolicy: arn:aws:iam::777788889999:policy/orders}
`

func parse(t *testing.T, text string) *File {
	t.Helper()
	f, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestAFileIsReadAsPeopleSaveAndTypeIt(t *testing.T) {
	want := parse(t, example)
	want.nodes = nil
	if want.Control.Account != "011122223333" {
		t.Fatalf("the account is %s", want.Control.Account)
	}

	inUTF16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(example)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"with Windows line ends and a mark": "\ufeff" + strings.ReplaceAll(example, "\n", "\r\n"),
		"in UTF-16":                         inUTF16,
		"without quotes":                    strings.ReplaceAll(example, `"`, ""),
		"with the console's dashes":         strings.Replace(example, `"444455556666"`, "4444-5555-6666", 1),
		"with yes for true":                 strings.ReplaceAll(example, "true", "yes"),
		"with a region in capitals":         strings.ReplaceAll(example, "eu-west-1", "EU-West-1"),
		"with one prefix and a star":        strings.Replace(example, "[Orders]", "Orders*", 1),
		"with an anchor":                    strings.NewReplacer("region: eu", "region: &home eu", "[eu-west-1]", "[*home]").Replace(example),
	} {
		got := parse(t, text)
		got.nodes = nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s, the file is %+v, want %+v", name, got, want)
		}
	}
}

func TestAMistakeHasItsLine(t *testing.T) {
	for _, c := range []struct{ right, wrong, want string }{
		{"prefixes: [Orders]", "prefix: [Orders]", `line 8, column 12: there is no key "prefix"; did you mean prefixes?`},
		{"executionPolicy: arn:aws:iam::aws", "ExecutionPolicy: arn:aws:iam::aws", "line 2, column 1: there is no key \"ExecutionPolicy\"; did you mean executionPolicy?"},
		{"[dev]", "[deb]", `line 8, column 32: there is no account "deb"; did you mean dev?`},
		{"[Orders]", "[dev-web-shop]", "line 7, column 9: the prefix Dev-Web of web overlaps the prefix dev-web-shop of orders"},
		{"[Orders]", `["*"]`, "line 8, column 12: teams.orders.prefixes is missing"},
		{"[Orders]", `['O"<b>']`, `line 8, column 12: "O\"<b>" is not the beginning of a stack's name`},
		{"acme/web", "acme/*", `line 7, column 62: "acme/*" is not a repository`},
		{"  orders:", "  platform:", "line 8, column 3: the name platform is taken"},
		{"  orders:", "  web:", `line 8, column 3: the key "web" appears twice`},
		{"accounts: [dev], ", "", "a role in prod can't use a policy of account 777788889999"},
		{`"444455556666"`, "011122223333", "line 5, column 10: account 011122223333 is also that of the control plane"},
		{`"444455556666"`, "4.4e11", `line 5, column 10: "4.4e11" is not an account ID`},
		{"approvers: [approvers]", "approvers: [approvers], previews: true", "an account with approvers can't have them"},
		{"inbox: true", "inbox: maybe", "line 8, column 56: teams.orders.inbox must be true or false"},
		{", region: eu-west-1", "", "line 1, column 1: control.region is missing"},
	} {
		_, err := Parse([]byte(strings.Replace(example, c.right, c.wrong, 1)))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %s, the error is %v, want %s", c.wrong, err, c.want)
		}
	}
}

func policyOf(f *File) admission.Policy {
	roles := map[ExecutionRole]admission.Role{}
	for _, o := range f.Onboardings("slipway") {
		roles[o.Role] = admission.Role{ARN: f.iamARN(o.Request.Account, "role", o.Request.RoleName)}
	}
	return admission.Policy{Rules: f.Rules(roles)}
}

func TestATeamWithAPolicyHasOneRoleWhoeverDeploys(t *testing.T) {
	f := parse(t, example)
	for _, c := range []struct{ caller, stack, want string }{
		{"orders-team", "OrdersApi", "slipway-execution-slipway.orders"},
		{"platform-team", "OrdersApi", "slipway-execution-slipway.orders"},
		{"platform-team", "Dev-Web", "slipway-execution-slipway"},
		{"web-deploy", "Dev-Web", "slipway-execution-slipway"},
	} {
		role, refusal := policyOf(f).Decide(admission.Ask{
			Who: admission.Who{Principal: f.callerARN(c.caller)}, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Account: "777788889999", Name: c.stack},
		})
		if refusal != nil {
			t.Fatal(refusal)
		}
		if path.Base(role.ARN) != c.want {
			t.Errorf("%s deploys %s under %s, want %s", c.caller, c.stack, role.ARN, c.want)
		}
	}
}

func TestARemovedTeamAbandonsTheStacksThatNobodyTakesOver(t *testing.T) {
	stored := policyOf(parse(t, example))
	f := parse(t, strings.Replace(example, "web: {prefixes: [Dev-Web, Prod-Web]", "shop: {prefixes: [Dev-Web]", 1))
	left := addrs.StackRef{Account: "444455556666", Name: "Prod-WebApi"}

	got := f.Abandoned(stored, []addrs.StackRef{left, {Account: "777788889999", Name: "Dev-WebApi"}, {Account: "777788889999", Name: "Orders"}})

	if want := map[string][]addrs.StackRef{"web": {left}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the abandoned stacks are %v, want %v", got, want)
	}
}

func TestEachTeamHasAStackOfRoles(t *testing.T) {
	asm, parameters, err := parse(t, example).Assembly(Plane{CallerPolicyARN: "policy", UploadsBucket: "uploads"})
	if err != nil {
		t.Fatal(err)
	}

	names := collections.SortUnique(collections.Map(asm.Stacks, func(s *assembly.Stack) string { return s.Name }))
	if want := []string{"orders-roles", "platform-roles", "web-roles"}; !slices.Equal(names, want) {
		t.Errorf("the stacks are %q, want %q", names, want)
	}
	if got := parameters["web-roles"]["Repository"]; got != "acme/web" {
		t.Errorf("the repository of web is %q", got)
	}
}
