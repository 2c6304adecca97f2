package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestAVolumeIsDetachedBeforeItIsAttachedAgain(t *testing.T) {
	app := func(image, attachment string) string {
		return templateWith(
			`"Host": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "`+image+`", "InstanceType": "t3.micro", "AvailabilityZone": "us-east-1a"}}`,
			`"Disk": {"Type": "AWS::EC2::Volume", "Properties": {"Size": 1, "AvailabilityZone": "us-east-1a"}}`,
			`"`+attachment+`": {"Type": "AWS::EC2::VolumeAttachment", "Properties": {"InstanceId": {"Ref": "Host"}, "VolumeId": {"Ref": "Disk"}, "Device": "/dev/sdf"}}`)
	}
	for _, attachment := range []string{"Mount", "Renamed"} {
		t.Run(attachment, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Web", app("ami-11111111", "Mount"))
			w.expect(0, "deploy --yes")
			w.synth("Web", app("ami-22222222", attachment))
			w.expect(0, "deploy --dry-run --json --force-stateful-recreation", `"deleteFirst": true`)
			w.expect(0, "deploy --yes --force-stateful-recreation")
			w.expect(0, "diff --fail")
		})
	}
}

func TestASecretAttributeMovesWithItsResource(t *testing.T) {
	sources := map[string][2]string{
		"an access key": {`{"Type": "AWS::IAM::AccessKey", "Properties": {"UserName": "ci"}}`, "SecretAccessKey"},
		"a client":      {`{"Type": "AWS::Cognito::UserPoolClient", "Properties": {"UserPoolId": "us-east-1_abcdefghi", "GenerateSecret": true}}`, "ClientSecret"},
	}
	for name, source := range sources {
		app := func(id string) string {
			return templateWith(fmt.Sprintf(`%[1]q: %[2]s,
				"Plain": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": {"Fn::GetAtt": [%[1]q, %[3]q]}}},
				"Text": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Name": "text", "SecretString": {"Fn::Sub": "key=${%[1]s.%[3]s}"}}}`,
				id, source[0], source[1]))
		}
		for how, move := range map[string]struct{ stack, command string }{
			"refactor":         {"Web", "refactor --yes --move Web.Old=Web.New"},
			"state mv":         {"Web", "state mv Web Old New --yes"},
			"to another stack": {"Api", "refactor --yes --additional-stack-name Web --move Web.Old=Api.New --move Web.Plain=Api.Plain --move Web.Text=Api.Text"},
		} {
			t.Run(name+", "+how, func(t *testing.T) {
				w := newGroupWorld(t)
				w.synth("Web", app("Old"))
				w.expect(0, "deploy --yes")
				w.synth(move.stack, app("New"))
				w.expect(0, move.command)
				w.expect(0, "deploy --yes", "!updated")
				w.expect(0, "diff --fail")
				w.synth(move.stack, strings.Replace(app("New"), "key=", "other=", 1))
				w.expect(1, "deploy --yes", "is needed and not known")
			})
		}
	}
}

func TestARecordThatDeletesTheExistingOneMayHaveItsName(t *testing.T) {
	const record = `"Type": "AWS::Route53::RecordSet", "Properties": {"HostedZoneId": "Z1", "Name": "api.example.com.", "Type": "A", "TTL": "60", "ResourceRecords": ["192.0.2.1"]}`
	w := newGroupWorld(t)
	w.synth("Old", templateWith(`"Dns": {`+record+`}`))
	w.expect(0, "deploy --yes")
	w.synth("Web", templateWith(`"Dns": {`+record+`}`))
	w.expect(1, "deploy --dry-run", "is taken")
	w.synth("Web", templateWith(loggingFunction, `"Dns": {"DependsOn": "Delete", `+record+`}`,
		`"Delete": {"Type": "Custom::DeleteExistingRecordSet", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Worker", "Arn"]}}}`))
	w.expect(0, "deploy --dry-run", "deletes the existing AWS::Route53::RecordSet api.example.com.")
}

func TestARevertNamesBothSidesOfAReplacement(t *testing.T) {
	bucket := func(id, name string) string {
		return templateWith(`"` + id + `": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {"BucketName": "` + name + `"}}`)
	}
	const both = "leaves AWS::S3::Bucket second, which is in use, for AWS::S3::Bucket first"
	for _, id := range []string{"Files", "Renamed"} {
		t.Run(id, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Web", bucket("Files", "first"))
			w.release(0)
			w.synth("Web", bucket(id, "second"))
			w.release(1, both, "prod is back")
			w.release(0)
			out, _ := w.execute("rollout", "revert", "prod", "--until-approval")
			if said := strings.Join(strings.Fields(out), " "); !strings.Contains(said, both) || strings.Contains(said, "prod is back") {
				t.Errorf("the revert does not ask with both names:\n%s", out)
			}
		})
	}
}

func TestARevertSaysThatTheEarlierVersionLacksAResource(t *testing.T) {
	const topic = `"Topic": {"Type": "AWS::SNS::Topic"}`
	const bucket = `"Files": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "Properties": {"BucketName": "files"}}`
	w := newGroupWorld(t)
	w.synth("Web", templateWith(topic))
	w.release(0)
	first := regexp.MustCompile(`\d{18}`).FindString(w.expectOutput("revert Web --list"))
	w.synth("Web", templateWith(topic, bucket))
	w.expect(0, "deploy --yes")
	w.synth("Web", templateWith(topic, bucket, `"Other": {"Type": "AWS::SNS::Topic"}`))
	w.release(0)

	out, _ := w.execute("rollout", "revert", "prod", "--to", first, "--until-approval")

	const want = "Web.Files stops using AWS::S3::Bucket files, and the earlier version has no resource in its place"
	if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("the request lacks %q:\n%s", want, out)
	}
}
