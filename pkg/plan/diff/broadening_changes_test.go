package diff

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func sameLabel(logicalID string) string { return logicalID }

// sentence writes a change as a plan does.
func sentence(c AccessChange) string {
	text := strings.Join(c.Who, ", ") + map[bool]string{true: " gains ", false: " loses "}[c.Gains] + strings.Join(c.Actions, ", ")
	for _, clause := range [][2]string{{" on ", strings.Join(c.On, ", ")}, {" if ", c.If}, {" - ", c.Note}} {
		if clause[1] != "" {
			text += clause[0] + clause[1]
		}
	}
	return text
}

func TestAccessChangesSayWhoGainsAndLosesWhat(t *testing.T) {
	const shared = `"Role":{"Type":"AWS::IAM::Role","Properties":{"AssumeRolePolicyDocument":{}}},"Data":{"Type":"AWS::S3::Bucket"}`
	named := func(id, statements string) string {
		return `"` + id + `":{"Type":"AWS::IAM::Policy","Properties":{"PolicyName":"` + id + `","Roles":[{"Ref":"Role"}],"PolicyDocument":{"Statement":[` + statements + `]}}}`
	}
	policy := func(statements ...string) string { return named("P", strings.Join(statements, ",")) }
	allow := func(actions, resources string) string {
		return `{"Effect":"Allow","Action":` + actions + `,"Resource":` + resources + `}`
	}
	objects := func(bucket string) string { return `{"Fn::Join":["",[{"Fn::GetAtt":["` + bucket + `","Arn"]},"/*"]]}` }
	ingress := func(from, to, block string) string {
		return `"G":{"Type":"AWS::EC2::SecurityGroup","Properties":{"GroupDescription":"g","SecurityGroupIngress":[{"IpProtocol":"tcp","FromPort":` +
			from + `,"ToPort":` + to + `,"CidrIp":"` + block + `"}]}}`
	}
	trusting := func(services string) string {
		return `"R":{"Type":"AWS::IAM::Role","Properties":{"AssumeRolePolicyDocument":{"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":` + services + `}}}}}`
	}
	caller := func(id string) string {
		return `"` + id + `":{"Type":"AWS::Lambda::Permission","Properties":{"Action":"lambda:InvokeFunction","Principal":"p","FunctionName":"f"}}`
	}
	layerUser := func(id string) string {
		return `"` + id + `":{"Type":"AWS::Lambda::LayerVersionPermission","Properties":{"Action":"lambda:GetLayerVersion","Principal":"p","LayerVersionArn":"l"}}`
	}
	group := func(properties string) string {
		return `"G":{"Type":"AWS::EC2::SecurityGroup","Properties":{"GroupDescription":"g"` + properties + `}}`
	}
	endpoint := func(properties string) string {
		return `"E":{"Type":"AWS::EC2::VPCEndpoint","Properties":{"VpcId":"vpc-1","ServiceName":"s3"` + properties + `}}`
	}
	const get, both, all = `"s3:GetObject"`, `["s3:GetObject","s3:PutObject"]`, `"*"`
	const deny, secure = `{"Effect":"Deny","Action":"s3:PutObject","Resource":"*"}`, `"*","Condition":{"Bool":{"aws:SecureTransport":"true"}}`
	for _, c := range []struct {
		name, before, after string
		want                []string
	}{
		{"an added action", policy(allow(get, objects("Data"))), policy(allow(both, objects("Data"))), []string{"${Role} gains s3:PutObject on ${Data.Arn}/*"}},
		{"a removed action", policy(allow(both, all)), policy(allow(get, all)), []string{"${Role} loses s3:PutObject on *"}},
		{"an endpoint loses its policy", endpoint(`,"PolicyDocument":{"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"*"}}`), endpoint(""),
			[]string{"* gains * on *"}},
		{"a statement is split", policy(allow(both, all)), policy(allow(get, all), allow(`"s3:putobject"`, all)), nil},
		{"a statement moves to another policy of the role", policy(allow(both, all)), named("Q", allow(both, all)), nil},
		{"an action and a new bucket", policy(allow(get, objects("Data"))), `"New":{"Type":"AWS::S3::Bucket"},` + policy(allow(both, `[`+objects("Data")+`,`+objects("New")+`]`)),
			[]string{"${Role} gains s3:PutObject on ${Data.Arn}/*", "${Role} gains s3:GetObject, s3:PutObject on ${New.Arn}/*"}},
		{"a wildcard becomes an action", policy(allow(`"s3:*"`, all)), policy(allow(get, all)), []string{"${Role} loses s3:* on * - keeps s3:GetObject"}},
		{"an action becomes a wildcard", policy(allow(get, all)), policy(allow(`"s3:*"`, all)), []string{"${Role} gains s3:* on *"}},
		{"a new condition", policy(allow(get, all)), policy(allow(get, secure)),
			[]string{"${Role} loses s3:GetObject on * - keeps s3:GetObject if Bool: aws:SecureTransport: true"}},
		{"a removed condition", policy(allow(get, secure)), policy(allow(get, all)), []string{"${Role} gains s3:GetObject on *"}},
		{"a new Deny", policy(allow(get, all)), policy(allow(get, all), deny), []string{"${Role} loses s3:PutObject on * - a new Deny"}},
		{"a removed Deny", policy(allow(get, all), deny), policy(allow(get, all)), []string{"${Role} gains s3:PutObject on * - a Deny is removed"}},
		{"a permission gets another logical ID", caller("Old"), caller("New"), nil},
		{"a permission of a layer gets another logical ID", layerUser("Old"), layerUser("New"),
			[]string{"p gains use of a layer on Action: lambda:GetLayerVersion; LayerVersionArn: l - until now granted by ${Old}"}},
		{"a rule is not covered by the default rule, which other rules displace", group(""), group(`,"SecurityGroupEgress":[{"IpProtocol":"icmp","FromPort":252,"ToPort":86,"CidrIp":"255.255.255.255/32"}]`) +
			`,"Out":{"Type":"AWS::EC2::SecurityGroupEgress","Properties":{"GroupId":{"Ref":"G"},"IpProtocol":"tcp","FromPort":22,"ToPort":22,"CidrIp":"0.0.0.0/0"}}`,
			[]string{"${G} gains egress tcp 22 on 0.0.0.0/0", "${G} loses egress everything on 0.0.0.0/0"}},
		{"another trusted service", trusting(`"a"`), trusting(`"b"`), []string{"Service: b gains sts:AssumeRole on ${R}", "Service: a loses sts:AssumeRole on ${R}"}},
		{"fewer ports and addresses", ingress("80", "443", "0.0.0.0/0"), ingress("443", "443", "10.0.0.0/8"),
			[]string{"0.0.0.0/0 loses ingress tcp 80-443 on ${G} - keeps ingress tcp 443 from 10.0.0.0/8"}},
		{"more addresses", ingress("443", "443", "10.0.0.0/16"), ingress("443", "443", "10.0.0.0/8"), []string{"10.0.0.0/8 gains ingress tcp 443 on ${G}"}},
	} {
		in := resources(t, "{"+shared+","+c.after+"}")
		in.Record = mustDeploy(t, resources(t, "{"+shared+","+c.before+"}"))
		result, _ := Compute(in)
		var got []string
		for _, change := range AccessChanges(result.Changes, in.Record, result.Desired, result.Dependencies, sameLabel) {
			got = append(got, sentence(change))
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
		if found := Broadened(result.Changes, in.Record, result.Desired); (len(found) > 0) != strings.Contains(strings.Join(c.want, ""), " gains ") {
			t.Errorf("%s: broadening changes are %+v", c.name, found)
		}
	}
}

func TestARemovedOrEmptiedPolicyOpensItsResource(t *testing.T) {
	policy := decode(t, `{"Statement":{"Effect":"Allow","Principal":{"AWS":"111111111111"},"Action":"*","Resource":"*"}}`)
	empty := []any{nil, "", "{}", `{"Statement":[]}`, map[string]any{}, decode(t, `{"Version":"2012-10-17","Statement":[]}`)}
	for typ, property := range map[string]string{"AWS::ApiGateway::RestApi": "Policy", "AWS::EFS::FileSystem": "FileSystemPolicy"} {
		opens := func(before, after any) bool {
			rec := &state.Record{Resources: map[string]*state.Resource{"A": {ResourceType: typ, Properties: map[string]any{property: before}}}}
			found := Broadened([]Change{{LogicalID: "A", Type: typ, Action: ActionUpdate}}, rec, map[string]map[string]any{"A": {property: after}})
			return slices.Contains(found, Broadening{LogicalID: "A", Type: typ, Allows: "*", To: "*", On: "*"})
		}

		for _, none := range empty {
			if !opens(policy, none) {
				t.Errorf("%s: a policy that becomes %#v does not open the resource", typ, none)
			}
			if opens(none, nil) {
				t.Errorf("%s: the removal of %#v opens the resource", typ, none)
			}
		}
	}
}

// documentChange compares two versions of an inline policy.
func documentChange(before, after any) ([]Broadening, []AccessChange) {
	rec := &state.Record{Resources: map[string]*state.Resource{"P": {ResourceType: "AWS::IAM::Policy", Properties: map[string]any{"PolicyDocument": before}}}}
	changes := []Change{{LogicalID: "P", Type: "AWS::IAM::Policy", Action: ActionUpdate}}
	desired := map[string]map[string]any{"P": {"PolicyDocument": after}}
	return Broadened(changes, rec, desired), AccessChanges(changes, rec, desired, nil, sameLabel)
}

func TestOneSecretDoesNotCoverAnother(t *testing.T) {
	const second = `{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::***"}`
	before := decode(t, `{"Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::***"},`+second+`]}`)
	for _, first := range []string{`"Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::***"`, `"Action":"s3:GetObject","Resource":"arn:aws:s3:::**b"`} {
		if found, _ := documentChange(before, decode(t, `{"Statement":[{"Effect":"Allow",`+first+`},`+second+`]}`)); len(found) != 1 {
			t.Errorf("%s: got %+v, want one broadening change", first, found)
		}
	}
}

func TestALossQuotesNoSecretThatTheStateHasInPlaintext(t *testing.T) {
	trust := func(id string) map[string]any {
		return decode(t, `{"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":"p","Condition":{"StringEquals":{"sts:ExternalId":"`+id+`"}}}}`)
	}
	_, changes := documentChange(trust("marker"), trust(Mask))
	if text := strings.Join(collections.Map(changes, sentence), "\n"); strings.Contains(text, "marker") || !strings.Contains(text, Mask) {
		t.Errorf("got %s", text)
	}
}

// The evaluator of IAM policies is the judge: a call whose decision changes must be reported in its direction.
func TestEveryCallThatIsNewlyAllowedOrDeniedIsReported(t *testing.T) {
	some := func(t *rapid.T, values ...string) []any {
		return collections.AnyList(rapid.SliceOfN(rapid.SampledFrom(values), 1, 2).Draw(t, "values"))
	}
	statement := rapid.Custom(func(t *rapid.T) any {
		pick := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "choice") }
		s := map[string]any{
			"Effect": pick("Allow", "Allow", "Deny"),
			pick("Action", "Action", "Action", "NotAction"):         some(t, "*", "s3:*", "s3:Get*", "s3:GetObject", "s3:PutObject", "s3:*Object"),
			pick("Resource", "Resource", "Resource", "NotResource"): some(t, "*", "arn:aws:s3:::a/*", "arn:aws:s3:::a/x*", "arn:aws:s3:::a/x", "arn:aws:s3:::b/x"),
		}
		if operator := pick("", "", "StringEquals", "StringNotEquals"); operator != "" {
			s["Condition"] = map[string]any{operator: map[string]any{"aws:userid": some(t, "u", "v")}}
		}
		return s
	})
	var calls []iampolicy.Call
	for _, action := range []string{"s3:GetObject", "s3:GetBucketAcl", "s3:PutObject", "sqs:SendMessage"} {
		for _, resource := range []string{"a/x", "a/xy", "a/z", "b/x", "c"} {
			for _, user := range []string{"u", "v", "w"} {
				calls = append(calls, iampolicy.Call{Action: action, Resource: "arn:aws:s3:::" + resource, Context: map[string][]string{"aws:userid": {user}}})
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		kept := rapid.SliceOfN(statement, 0, 2).Draw(t, "kept")
		var documents [2]map[string]any
		var parsed [2]iampolicy.Document
		for i := range documents {
			documents[i] = map[string]any{"Version": iampolicy.Version, "Statement": append(rapid.SliceOfN(statement, 1, 2).Draw(t, "own"), kept...)}
			text, err := json.Marshal(documents[i])
			if err == nil {
				parsed[i], err = iampolicy.Parse(text)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		broadened, changes := documentChange(documents[0], documents[1])
		reported := collections.Set(collections.Map(changes, func(c AccessChange) bool { return c.Gains }))
		if reported[true] != (len(broadened) > 0) {
			t.Fatalf("the changes %+v disagree with %+v", changes, broadened)
		}
		for _, call := range calls {
			was, wasErr := iampolicy.Evaluate(call, parsed[0])
			is, isErr := iampolicy.Evaluate(call, parsed[1])
			if wasErr != nil || isErr != nil {
				t.Fatal(wasErr, isErr)
			}
			if was.Allowed != is.Allowed && !reported[is.Allowed] {
				t.Fatalf("%+v is now allowed: %v, but the changes are %+v", call, is.Allowed, changes)
			}
		}
	})
}
