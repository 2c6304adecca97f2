package local

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestThePlanShowsOnlyTheReadersOfNestedOutputsThatChange(t *testing.T) {
	key := object{"Fn::GetAtt": []any{"Keys", "Outputs.Key"}}
	app := func(note, keyID, delay string) *assembly.Assembly {
		statement := object{"Effect": "Allow", "Action": "kms:Decrypt", "Resource": key}
		keys := nestedIn("Keys", nil)
		keys["Properties"] = object{"TemplateURL": "https://s3.us-east-1.amazonaws.com/assets/" + note + keyID + ".json"}
		return nestedApp(t, map[string]object{
			"Parent": {"Outputs": object{"Key": object{"Value": key}}, "Resources": object{
				"Keys":    keys,
				"Sibling": nestedIn("Sibling", object{"Key": key}),
				"Files":   with(resource("AWS::EFS::FileSystem", object{"Encrypted": true, "KmsKeyId": key}), "UpdateReplacePolicy", "Retain"),
				"Jobs":    resource("AWS::SQS::Queue", object{"KmsMasterKeyId": key, "DelaySeconds": delay}),
				"Policy":  resource("AWS::IAM::ManagedPolicy", object{"PolicyDocument": object{"Version": "2012-10-17", "Statement": []any{statement}}}),
				"Seed":    resource("Custom::Seed", object{"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:seed", "Key": key}),
			}},
			"Keys": {
				"Resources": object{keyID: resource("AWS::KMS::Key", object{}), "Note": topicNamed(note)},
				"Outputs":   object{"Key": object{"Value": object{"Fn::GetAtt": []any{keyID, "Arn"}}}},
			},
			"Sibling": {
				"Parameters": object{"Key": object{"Type": "String"}},
				"Resources":  object{"News": resource("AWS::SNS::Topic", object{"KmsMasterKeyId": ref("Key")})},
			},
		})
	}
	p := openPlane(t, Options{Dir: t.TempDir()})
	deploy := func(asm *assembly.Assembly) runlog.Header {
		h := deployWith(t, p, asm, request.Options{})
		if h.Result != runlog.ResultSucceeded {
			t.Fatal(describeRun(t, p, h))
		}
		return h
	}
	deploy(app("a", "First", "1"))

	unrelated := app("b", "First", "2")
	_, list := recursiveDiff(t, p, unrelated, nil)
	const want = "Parent: update Jobs DelaySeconds update Keys TemplateURL 4 same\nParent~Keys: update Note DisplayName 1 same\nParent~Sibling: 1 same\n"
	if got := brief(list); got != want {
		t.Fatalf("the plan is\n%swant\n%s", got, want)
	}
	if risks := planrisk.Of(list); risks.MayDestroy() || risks.MayBroaden() || len(list[0].Outputs) > 0 {
		t.Errorf("the risks are %+v, and the outputs %+v, want none", risks, list[0].Outputs)
	}
	if h := deploy(unrelated); h.Counts.Replaced+h.Counts.Deleted+h.Counts.Created > 0 {
		t.Errorf("the deploy has done %+v, want only updates", h.Counts)
	}

	_, list = recursiveDiff(t, p, app("b", "Second", "2"), nil)
	risks := planrisk.Of(list)
	if len(risks.Stateful) == 0 || risks.Stateful[0].LogicalID != "Files" || !risks.MayBroaden() || list[0].Unchanged > 0 || len(list[0].Outputs) != 1 {
		t.Errorf("with another key, the plan is\n%sand its risks are %+v", brief(list), risks)
	}
}
