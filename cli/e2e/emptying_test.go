package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

const (
	emptyingHandler = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}},
		"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.12", "Handler": "index.handler",
		"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Code": {"ZipFile": "x"}}}`
	plainBucket  = `"Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files"}}`
	taggedBucket = `"Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files", "Tags": [{"Key": "aws-cdk:auto-delete-objects", "Value": "true"}]}}`
	// autoDelete has the two resources that the CDK adds to a bucket with autoDeleteObjects.
	autoDelete = `"AutoPolicy": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "Files"}, "PolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Principal": {"AWS": {"Fn::GetAtt": ["Role", "Arn"]}}, "Action": "s3:DeleteObject*", "Resource": "arn:aws:s3:::files/*"}]}}},
		"AutoEmptier": {"Type": "Custom::S3AutoDeleteObjects", "DependsOn": "AutoPolicy",
		"Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]}, "BucketName": {"Ref": "Files"}}}`
	deletingDeployment = `"Site": {"Type": "Custom::CDKBucketDeployment", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]},
		"DestinationBucketName": {"Ref": "Files"}, "RetainOnDelete": false, "Prune": false}}`
)

// newFilledProject deploys a handler and some resources, and puts an object into the bucket "files".
func newFilledProject(t *testing.T, resources ...string) project {
	t.Helper()
	t.Parallel()
	p := newProject(t)
	p.declare(append(resources, emptyingHandler)...)
	p.does("deploy", 0)
	p.eachStack(func(plane *local.Plane, _ stackstate.Files) error {
		return plane.Sandbox().PutContents(p.Context(), sandbox.Caller{Account: sandbox.DefaultAccount, Region: localRegion}, "AWS::S3::Bucket", "files", "data")
	})
	return p
}

func (p project) wantObjects(want int) {
	p.Helper()
	var keys []string
	p.eachStack(func(plane *local.Plane, _ stackstate.Files) (err error) {
		keys, err = plane.Sandbox().Contents(p.Context(), sandbox.Caller{Account: sandbox.DefaultAccount, Region: localRegion}, "AWS::S3::Bucket", "files")
		return err
	})
	if len(keys) != want {
		p.Fatalf("the bucket has the objects %q, want %d", keys, want)
	}
}

func TestABucketThatStaysIsNotEmptied(t *testing.T) {
	const spared = "gets no Delete, which would empty"
	renamed := strings.ReplaceAll(autoDelete, `"Auto`, `"New`)
	for name, steps := range map[string]func(p project){
		"its custom resource is removed": func(p project) {
			p.declare(emptyingHandler, taggedBucket)
			p.does("deploy --require-approval stateful", 0, spared+" files")
			p.does("diff --fail", 0)
		},
		"its custom resource is removed with the handler": func(p project) {
			p.declare(plainBucket)
			p.does("deploy", 0, spared+" files")
			p.does("diff --fail", 0)
		},
		"its custom resource is renamed, and that is rolled back": func(p project) {
			p.declare(emptyingHandler, taggedBucket, renamed, failureAfter("NewEmptier"))
			p.does("deploy", 1, "Boom")
			p.does("deploy --no-rollback", 1, "Boom")
			p.does("rollback line", 0, spared)
		},
		"its custom resource has the bucket's name as its ID, and is renamed with the policy": func(p project) {
			p.declare(emptyingHandler, taggedBucket, strings.Replace(autoDelete, `"BucketName"`, `"More": 1, "BucketName"`, 1))
			p.does("deploy", 0)
			p.declare(emptyingHandler, taggedBucket, renamed)
			p.does("deploy", 0, "takes over from AutoPolicy")
		},
		"its custom resource is recreated": func(p project) {
			p.does("deploy --recreate AutoEmptier --force-stateful-recreation", 0, spared)
			p.does("diff --fail", 0)
		},
		"its custom resource gets another ID in an update": func(p project) {
			p.declare(emptyingHandler, taggedBucket, strings.Replace(autoDelete, `"BucketName"`, `"ServiceTimeout": 60, "More": 1, "BucketName"`, 1))
			p.does("deploy", 0)
			p.does("diff --fail", 0)
		},
		"its policy is recreated": func(p project) { p.does("deploy --recreate AutoPolicy --replace", 0) },
		"it is released": func(p project) {
			p.does("state rm line Files", 0)
			p.declare(emptyingHandler)
			p.does("deploy", 0, spared)
		},
		"it is replaced and retained": func(p project) {
			p.declare(emptyingHandler, autoDelete, strings.NewReplacer(`"files"`, `"others"`, `"Type"`, `"UpdateReplacePolicy": "Retain", "Type"`).Replace(taggedBucket))
			p.does("deploy"+anyLoss, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newFilledProject(t, taggedBucket, autoDelete)
			steps(p)
			p.wantObjects(1)
		})
	}
}

func TestABucketThatIsDeletedIsEmptiedFirst(t *testing.T) {
	p := newFilledProject(t, taggedBucket, autoDelete)
	p.does("deploy --recreate Files --replace --force-stateful-recreation", 0, "a part of Files")
	p.wantObjects(0)
	p.declare(emptyingHandler)
	p.does("deploy"+anyLoss, 0, "3 deleted")
	if left := p.live("Custom::S3AutoDeleteObjects"); len(left) > 0 {
		t.Errorf("these custom resources got no Delete: %q", left)
	}
}

func TestABucketDeploymentDeletesItsFilesOnlyIfThePlanShowsIt(t *testing.T) {
	p := newFilledProject(t, plainBucket)
	p.declare(emptyingHandler, plainBucket, deletingDeployment, failureAfter("Site"))
	p.does("deploy", 1, "Boom")
	p.wantObjects(1)
	p.does("deploy --no-rollback", 1, "Boom")
	p.does("rollback line", 0, "empties its bucket")
	p.wantObjects(0)
}

func TestAnEmptierWaitsForTheReaderOfItsBucket(t *testing.T) {
	data := `{"Resources": {` + emptyingHandler + "," + taggedBucket + "," + autoDelete + `}, "Outputs": {"Name": {"Value": {"Ref": "Files"}}}}`
	topic := func(name string) string {
		return `{"Resources": {"User": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": ` + name + `}}}}`
	}
	reader := topic(`{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "Name"}}`)
	w := newGroupWorld(t)
	w.synth("Data", data, "Reader", reader)
	w.expect(0, "deploy Data --yes")
	w.expect(0, "deploy Reader --yes")
	w.synth("Data", topic(`"a"`), "Reader", topic(`"b"`))
	w.expect(0, "deploy Data --yes"+anyLoss, "AutoEmptier and the resources that it depends on are not deleted yet")
	w.expect(0, "deploy Reader --yes"+anyLoss)
	w.expect(0, "deploy Data --yes", "5 deleted")
}
