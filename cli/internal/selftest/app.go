package selftest

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// The versions of the test's stack. Queues cost nothing while they are unused.
const (
	created = `{"First": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 1}}, "Second": {"Type": "AWS::SQS::Queue"}}`
	changed = `{"First": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 2}}, "Second": {"Type": "AWS::SQS::Queue"}}`
	// failing is a version of the stack whose deploy fails and must be rolled back. The deploy updates the queue "First" and creates the
	// queue "Third". Creating the queue "Clash" then fails, because it reuses the name of "Third". That name is not known until "Third"
	// exists, so the conflict can't be detected before the deploy starts.
	failing = `{"First": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 3}}, "Second": {"Type": "AWS::SQS::Queue"},
		"Third": {"Type": "AWS::SQS::Queue", "DependsOn": "First"},
		"Clash": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 4, "QueueName": {"Fn::GetAtt": ["Third", "QueueName"]}}}}`
	// withHandler adds an empty bucket, and a custom resource with its function and a role without permissions. The function can't write
	// logs, so it leaves no log group. The custom resource creates nothing and is retained, so that the cleanup does not depend on a handler
	// that may be unable to respond.
	withHandler = `{"First": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 2}}, "Second": {"Type": "AWS::SQS::Queue"},
		"Bucket": {"Type": "AWS::S3::Bucket"},
		"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}},
		"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.13", "Handler": "index.handler", "Timeout": 30,
			"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Code": {"ZipFile": {"Fn::Join": ["\n", [
				"import json, urllib.request",
				"def handler(event, context):",
				"    body = {key: event[key] for key in ('StackId', 'RequestId', 'LogicalResourceId')}",
				"    body.update(Status='SUCCESS', PhysicalResourceId='self-test')",
				"    request = urllib.request.Request(event['ResponseURL'], json.dumps(body).encode(), {'Content-Type': ''}, method='PUT')",
				"    urllib.request.urlopen(request, timeout=20).close()"]]}}}},
		"Custom": {"Type": "Custom::SelfTest", "DeletionPolicy": "Retain",
			"Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]}, "ServiceTimeout": 45}}}`
)

// writeApp writes a cloud assembly with one stack into a new directory. It stores the commit argument in the assembly's options file. When
// the self-test starts a deploy by uploading the assembly, it finds that deploy by searching for the same commit value.
func (t *Test) writeApp(stack, resources, commit string) (*assembly.Assembly, error) {
	dir, err := os.MkdirTemp(t.dir, "")
	if err != nil {
		return nil, err
	}
	type object = map[string]any
	for name, document := range map[string]any{
		"manifest.json": object{"version": "36.0.0", "artifacts": object{stack: object{
			"type": "aws:cloudformation:stack", "environment": "aws://" + t.Account + "/" + t.Region,
			"properties": object{"templateFile": "stack.template.json", "tags": collections.Merge(t.Tags)},
		}}},
		"stack.template.json": object{"Resources": json.RawMessage(resources)},
		upload.OptionsFile:    object{"version": 1, "commit": commit},
	} {
		body, err := json.Marshal(document)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), body, 0o600)
		}
		if err != nil {
			return nil, err
		}
	}
	return assembly.Read(dir)
}

func zipped(dir string) ([]byte, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	err := errors.Join(w.AddFS(os.DirFS(dir)), w.Close())
	return archive.Bytes(), err
}
