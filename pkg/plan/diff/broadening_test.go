package diff

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestBroadenedListsNewPermissions(t *testing.T) {
	document := func(statements string) string { return `{"PolicyDocument":{"Statement":` + statements + `}}` }
	const read, write = `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}`, `{"Effect":"Allow","Action":["s3:PutObject","s3:DeleteObject"],"Resource":"arn:b"}`
	const denied = `{"Effect":"Deny","NotAction":"s3:GetObject","Principal":{"AWS":"*"},"Resource":"*"}`
	open := Broadening{Allows: "egress everything", To: "0.0.0.0/0"}
	for _, c := range []struct {
		name, typ, before, after string
		want                     []Broadening
	}{
		{"a new policy", "AWS::IAM::Policy", ``, document(`[` + read + `]`), []Broadening{{Allows: "s3:GetObject", On: "*"}}},
		{"one more statement", "AWS::IAM::Policy", document(`[` + read + `]`), document(`[` + read + `,` + write + `]`), []Broadening{{Allows: "s3:PutObject, s3:DeleteObject", On: "arn:b"}}},
		{"statements in another order", "AWS::IAM::Policy", document(`[` + read + `,` + write + `]`), document(`[` + write + `,` + read + `]`), nil},
		{"one statement less", "AWS::IAM::Policy", document(`[` + read + `,` + write + `]`), document(read), nil},
		{"a Deny that goes", "AWS::S3::BucketPolicy", document(`[` + denied + `]`), document(`[]`), []Broadening{{Allows: "no longer denied: not: s3:GetObject", To: "AWS: *", On: "*"}}},
		{"a Deny that goes with its resource", "AWS::S3::BucketPolicy", document(`[` + denied + `]`), ``, []Broadening{{Allows: "no longer denied: not: s3:GetObject", To: "AWS: *", On: "*"}}},
		{"a new Deny", "AWS::S3::BucketPolicy", document(`[]`), document(`[{"Effect":"Deny","Action":"s3:*"}]`), nil},
		{"a new Deny with an exception", "AWS::S3::BucketPolicy", document(`[]`), document(`[` + denied + `]`), nil},
		{"only the new holders are named", "AWS::IAM::Policy", `{"Roles":["a"],"PolicyDocument":{"Statement":` + read + `}}`, `{"Roles":["a","b"],"Users":["a"],"PolicyDocument":{"Statement":` + read + `}}`,
			[]Broadening{{Allows: "s3:GetObject", On: "*", Holder: "Roles: b, Users: a"}}},
		{"a removed permissions boundary", "AWS::IAM::User", `{"PermissionsBoundary":"arn:p"}`, `{}`, []Broadening{{Allows: "no longer limited by permissions boundary arn:p"}}},
		{"a port as text", "AWS::EC2::SecurityGroupIngress", `{"IpProtocol":"tcp","FromPort":22}`, `{"IpProtocol":"tcp","FromPort":"22"}`, nil},
		{"who may take a role, and its managed policies", "AWS::IAM::Role", ``,
			`{"AssumeRolePolicyDocument":{"Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"lambda.amazonaws.com"},"Condition":{"StringEquals":{"a":"b"}}}]},"ManagedPolicyArns":["arn:p"]}`,
			[]Broadening{{Allows: "sts:AssumeRole", To: "Service: lambda.amazonaws.com", If: "StringEquals: a: b"}, {Allows: "policy arn:p"}}},
		{"a policy as text", "AWS::Logs::ResourcePolicy", ``, `{"PolicyDocument":"{\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"logs:PutLogEvents\",\"Resource\":\"*\"}]}"}`, []Broadening{{Allows: "logs:PutLogEvents", On: "*"}}},
		{"a caller of a function", "AWS::Lambda::Permission", ``, `{"Action":"lambda:InvokeFunction","Principal":"sns.amazonaws.com","FunctionName":"f","SourceArn":"arn:t"}`,
			[]Broadening{{Allows: "lambda:InvokeFunction", To: "sns.amazonaws.com", On: "f", If: "arn:t"}}},
		{"a security group that says nothing of what may leave", "AWS::EC2::SecurityGroup", ``, `{"GroupDescription":"g"}`, []Broadening{open}},
		{"a way in", "AWS::EC2::SecurityGroup", `{"SecurityGroupEgress":[]}`, `{"SecurityGroupEgress":[],"SecurityGroupIngress":[{"IpProtocol":"tcp","FromPort":80,"ToPort":443,"CidrIp":"0.0.0.0/0"}]}`,
			[]Broadening{{Allows: "ingress tcp 80-443", To: "0.0.0.0/0"}}},
		{"a rule of its own", "AWS::EC2::SecurityGroupIngress", ``, `{"IpProtocol":"tcp","FromPort":22,"ToPort":22,"SourceSecurityGroupId":"sg-1"}`, []Broadening{{Allows: "ingress tcp 22", To: "sg-1"}}},
		{"the rule that lets nothing out", "AWS::EC2::SecurityGroup", ``, `{"SecurityGroupEgress":[{"IpProtocol":"icmp","FromPort":252,"ToPort":86,"CidrIp":"255.255.255.255/32"}]}`, nil},
		{"a queue", "AWS::SQS::Queue", ``, `{"QueueName":"q"}`, nil},
	} {
		properties := func(text string) (p map[string]any) {
			if text != "" {
				if err := json.Unmarshal([]byte(text), &p); err != nil {
					t.Fatalf("%s: invalid JSON: %v", c.name, err)
				}
			}
			return p
		}
		change := Change{LogicalID: "A", Type: c.typ, Action: ActionUpdate}
		rec := &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: c.typ, Properties: properties(c.before)}}}
		switch {
		case c.before == "":
			change.Action = ActionCreate
			rec = nil
		case c.after == "":
			change.Action = ActionDelete
		}
		for i := range c.want {
			c.want[i].LogicalID = "A"
			c.want[i].Type = c.typ
		}
		if d := cmp.Diff(c.want, Broadened([]Change{change}, rec, map[string]map[string]any{"A": properties(c.after)})); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
	later := map[string]map[string]any{"A": {"ManagedPolicyArns": []any{intrinsic.Unknown{Refs: []string{"P"}}}}}
	if got := Broadened([]Change{{LogicalID: "A", Type: "AWS::IAM::User", Action: ActionCreate}}, nil, later); len(got) != 1 || got[0].Allows != "policy (known after deploy: P)" {
		t.Errorf("got %+v, want one grant of a policy that is known after deploy", got)
	}
}

func TestGrantsThatCannotBeComparedCount(t *testing.T) {
	trusting := func(principal string) map[string]any {
		return map[string]any{"AssumeRolePolicyDocument": map[string]any{"Statement": map[string]any{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": principal}}}
	}
	secret := PropertyChange{Old: Mask, New: Mask}
	other := PropertyChange{Path: "Description", New: "d"}
	for _, c := range []struct {
		name       string
		properties map[string]any
		change     PropertyChange
		want       string
	}{
		{"a secret principal changes", trusting(Mask), secret, "sts:AssumeRole"},
		{"a secret principal stays", trusting(Mask), other, ""},
		{"a secret document changes", map[string]any{"AssumeRolePolicyDocument": Mask}, secret, "not compared: AssumeRolePolicyDocument"},
		{"a secret document stays", map[string]any{"AssumeRolePolicyDocument": Mask}, other, ""},
		{"a dynamic reference is resolved again", trusting("{{resolve:ssm:trusted}}"), other, "sts:AssumeRole"},
	} {
		rec := &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: "AWS::IAM::Role", Properties: c.properties}}}
		change := Change{LogicalID: "A", Type: "AWS::IAM::Role", Action: ActionUpdate, Changes: []PropertyChange{c.change}}
		got := ""
		if found := Broadened([]Change{change}, rec, map[string]map[string]any{"A": c.properties}); len(found) > 0 {
			got = found[0].Allows
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDeletingAnOldResourceLiftsNoDenyOfItsReplacement(t *testing.T) {
	denying := map[string]any{"PolicyDocument": map[string]any{"Statement": map[string]any{"Effect": "Deny", "Action": "*"}}}
	rec := &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: "AWS::IAM::ManagedPolicy", Properties: denying}}}
	if found := Broadened([]Change{{LogicalID: "A", Type: "AWS::IAM::ManagedPolicy", Action: ActionDelete, Leftover: "old"}}, rec, map[string]map[string]any{"A": denying}); found != nil {
		t.Errorf("got %+v, want no broadening", found)
	}
}

func TestADenyEndsWhenAnotherResourceTakesOverItsSlot(t *testing.T) {
	denying := map[string]any{"PolicyDocument": map[string]any{"Statement": map[string]any{"Effect": "Deny", "Action": "*"}}}
	rec := &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: "AWS::S3::BucketPolicy", Properties: denying}}}
	for heldBy, want := range map[string]int{"": 0, "B": 1} {
		if found := Broadened([]Change{{LogicalID: "A", Action: ActionDelete, Retain: true, HeldBy: heldBy}}, rec, nil); len(found) != want {
			t.Errorf("held by %q: %+v, want %d", heldBy, found, want)
		}
	}
}
