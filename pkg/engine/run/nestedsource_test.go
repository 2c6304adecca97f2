package run_test

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// bucketOfTemplates is run.TemplateSource.
type bucketOfTemplates struct {
	objects map[string]string
	reads   int
}

func (b *bucketOfTemplates) Template(_ context.Context, url string) ([]byte, error) {
	b.reads++
	if body, ok := b.objects[url]; ok {
		return []byte(body), nil
	}
	return nil, diag.Errorf("the TemplateURL of the nested stack can't be read", "S3 returned NoSuchKey")
}

func fromS3(t *testing.T, objects map[string]string) (*world, *bucketOfTemplates) {
	t.Helper()
	w, bucket := newWorld(t), &bucketOfTemplates{objects: objects}
	w.engine.Templates = bucket
	return w, bucket
}

func stackAt(url any) object { return typed("CloudFormation::Stack", object{"TemplateURL": url}) }

const (
	vendorURL  = "https://vendor.s3.amazonaws.com/t.yaml"
	vendorYAML = "\ufeffResources:\r\n  T:\r\n    Type: AWS::SNS::Topic\r\n    Properties:\r\n      DisplayName: !Sub one-${AWS::Region}\r\n"
)

func TestANestedTemplateIsReadFromItsURLOnceForADeployment(t *testing.T) {
	w, bucket := fromS3(t, map[string]string{vendorURL: vendorYAML})
	parent := appStack{name: "App", template: one("Kid", stackAt(vendorURL))}
	w.succeeded(w.deployAll(parent), calls("create T"))
	same(w, "the reads", 1, bucket.reads)

	bucket.objects[vendorURL] = strings.Replace(vendorYAML, "one-", "two-", 1)
	w.succeeded(w.deployAll(parent), calls("update T"))
	same[any](w, "the property", "two-"+region, w.record("App~Kid").Resources["T"].Properties["DisplayName"])
	w.succeeded(w.destroyStacks("App"), lives(0))
}

func TestATemplateURLMayBeKnownOnlyDuringTheDeploy(t *testing.T) {
	w, _ := fromS3(t, map[string]string{"Host-1": vendorYAML})
	w.succeeded(w.deployAll(appStack{name: "App", template: resources(object{"Host": topic(object{}), "Kid": stackAt(ref("Host"))})}), lives(2))
}

func TestATemplateThatChangedInS3AfterItsPlanIsRefused(t *testing.T) {
	w, bucket := fromS3(t, map[string]string{vendorURL: vendorYAML})
	stacks := []appStack{{name: "App", template: one("Kid", stackAt(vendorURL))}}
	shown := w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: stacks})))
	bucket.objects[vendorURL] = strings.Replace(vendorYAML, "one-", "two-", 1)
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks, planRun: shown.RunID})), warns("Kid", "changed since its plan"), lives(0))
}

func TestAnUnusableTemplateURLIsRefusedBeforeAnyChange(t *testing.T) {
	itself := string(encoded(resources(object{"A": stackAt(vendorURL), "B": stackAt(vendorURL)})))
	for want, objects := range map[string]map[string]string{
		"NoSuchKey":         nil,
		"is not a template": {vendorURL: "{private text"},
		"nested too deeply": {vendorURL: itself},
	} {
		w, _ := fromS3(t, objects)
		w.failed(w.deployAll(appStack{name: "App", template: resources(object{"T": topic(object{}), "Kid": stackAt(vendorURL)})}), says(want), silent("private"), lives(0))
	}
}
