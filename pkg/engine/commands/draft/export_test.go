package draft_test

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// killExport kills an export after its nth write to CloudFormation, and recovers its run. It returns false if the export ended earlier.
func (w *world) killExport(n int, in tasks.HandoverInput, app request.Stack) bool {
	w.Helper()
	h := w.submit(tasks.Export, w.input(in), app)
	w.cfn.Intercept = func(c intercept.Call, do func() error) error {
		if n--; n == 0 {
			w.crash.After = w.crash.Writes + 1
		}
		return w.crash.Intercept(c, do)
	}
	w.finish(h)
	killed := w.crash.Dead
	w.crashAfter(0)
	w.recoverDead()
	return killed
}

func declared(typeName string, properties object) object {
	return object{"Type": typeName, "Properties": properties}
}

func ownedBy(owner any) object {
	return declared("AWS::S3::Bucket", object{"Tags": []any{object{"Key": "owner", "Value": owner}}})
}

func custom(name string, properties object) object {
	return declared("Custom::"+name, with(properties, "ServiceToken", "arn:aws:lambda:eu-west-1:111111111111:function:f"))
}

// largeTemplate has 201 buckets. The first in alphabetical order depends on the last, and the second mentions the first in a branch that
// is not taken.
func largeTemplate() object {
	all := object{
		"A":  ownedBy(object{"Ref": "Z"}),
		"AA": ownedBy(object{"Fn::If": []any{"Never", object{"Ref": "A"}, "nobody"}}),
		"Z":  bucket(""),
	}
	for i := len(all); i < 201; i++ {
		all[fmt.Sprint("B", i)] = bucket("")
	}
	return with(resources(all), "Conditions", object{"Never": object{"Fn::Equals": []any{"a", "b"}}})
}

func TestAnExportInBatchesSurvivesAKillAtEachStep(t *testing.T) {
	const writes = 8 // Two imports and two updates each create and execute a change set.
	for i := range 2 * writes {
		n, abort := i/2+1, i%2 == 1
		if !sample.Has(t, i, 2*writes) {
			continue
		}
		t.Run(fmt.Sprintf("write %d, abort %t", n, abort), func(t *testing.T) {
			w := newWorld(t)
			app := w.stack("App", largeTemplate())
			w.deployed(app)
			before, live := w.owned("App"), w.cloud.IDs()
			if !w.killExport(n, tasks.HandoverInput{}, app) {
				t.Fatal("the export has ended, want it to reach the kill")
			}
			mark := w.state("App").Handover()
			if mark.Version != 2 {
				t.Errorf("the marker has version %d, want 2, which 0.6.0 refuses", mark.Version)
			}
			if first := cloudformation.Parse(w.cfn.Find("App").Body).Resources; n == 2 && (len(first) != 200 || first["Z"].Type == "") {
				t.Errorf("the first import has %d resources, want 200, and Z before its dependent", len(first))
			}
			if abort && !mark.Decided {
				w.succeeded(w.task(tasks.Export, tasks.HandoverInput{Abort: true}, app))
				w.owns("App", before)
				if left := len(w.cfn.Existing()); left > 0 {
					t.Errorf("CloudFormation has %d stacks, want none", left)
				}
			} else {
				w.succeeded(w.task(tasks.Export, tasks.HandoverInput{}, app))
				w.owns("App", nil)
				if s := w.cfn.Find("App"); !maps.Equal(s.IDs, before) || strings.Contains(string(s.Body), "SlipwayExport") {
					t.Errorf("CloudFormation has %v, want the same resources and the app's template", s.IDs)
				}
			}
			if got := w.cloud.IDs(); !slices.Equal(got, live) {
				t.Errorf("the cloud has %q, want %q", got, live)
			}
			w.changed()
		})
	}
}

// Release 0.6.0 wrote the same marker and stamps, and knew neither the names of custom resources nor the quota for policies.
func TestAnExportThatHasBegunIsFinishedWithoutItsFlags(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{Fallback: w.cloud, Custom: w.cloud}
	app := w.stack("App", resources(object{"Team": custom("Team", object{}), "Logs": ownedBy(object{"Ref": "Team"})}))
	w.deployed(app)
	w.killExport(2, tasks.HandoverInput{Recreate: []string{"Team"}}, app)
	mark := w.state("App").Handover()
	if body := string(w.cfn.Find("App").Body); mark.Version != 1 || !strings.Contains(body, `"SlipwayExport":"`+mark.RunID+`/1"`) {
		t.Fatalf("the export has left %+v and the template %s, want the formats of 0.6.0", mark, body)
	}
	w.succeeded(w.task(tasks.Export, tasks.HandoverInput{}, app))
	w.owns("App", nil)
}

// grant returns an inline policy of the role Role, whose document has about the given number of characters.
func grant(name string, size int) object {
	statement := object{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::" + strings.Repeat("x", size-100)}
	return object{"PolicyName": name, "PolicyDocument": object{"Version": "2012-10-17", "Statement": []any{statement}}}
}

func roleWith(own []any, sizes ...int) object {
	trust := object{"Statement": []any{object{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": object{"Service": "ec2.amazonaws.com"}}}}
	all := object{"Role": declared("AWS::IAM::Role", object{"AssumeRolePolicyDocument": trust, "Policies": own})}
	for i, size := range sizes {
		all[fmt.Sprint("Policy", i)] = declared("AWS::IAM::Policy", with(grant(fmt.Sprint("policy", i), size), "Roles", []any{object{"Ref": "Role"}}))
	}
	return all
}

func TestAMigrationListsWhatAnExportRefuses(t *testing.T) {
	everything := tasks.HandoverInput{Custom: true, Recreate: []string{"It"}}
	record := object{"HostedZoneId": "Z1", "Name": "www.example.com.", "Type": "A", "TTL": "60", "ResourceRecords": []any{"192.0.2.1"}}
	for name, c := range map[string]struct {
		resources object
		// An export with these flags is refused for the resource id with the given reason, or succeeds if that is empty.
		flags      tasks.HandoverInput
		id, reason string
	}{
		"a DNS record":     {object{"It": declared("AWS::Route53::RecordSet", record)}, everything, "It", "`slipway orphan " + account + "/" + region + "/App It`"},
		"a GraphQL schema": {resources: object{"It": declared("AWS::AppSync::GraphQLSchema", object{"ApiId": "api", "Definition": "type Query { a: ID }"})}},

		"policies that fit twice":          {resources: roleWith([]any{}, 2500, 2500)},
		"policies that don't fit twice":    {roleWith([]any{}, 2600, 2600), everything, "Policy0", "Policy0, Policy1 would exceed IAM's quota"},
		"a role's own policy counts once":  {resources: roleWith([]any{grant("own", 6000)}, 2000)},
		"a role's own policy counts along": {roleWith([]any{grant("own", 6000)}, 2200), everything, "Policy0", "IAM allows 10240"},

		"harmless handlers": {resources: object{
			"Objects": custom("S3AutoDeleteObjects", object{"BucketName": "b"}), "Group": custom("VpcRestrictDefaultSG", object{}),
			"Writer": custom("CrossRegionExportWriter", object{}), "Events": custom("S3BucketNotifications", object{"BucketName": "b", "Managed": true}),
		}},
		"notifications of an imported bucket": {
			resources: object{"It": custom("S3BucketNotifications", object{"BucketName": "b", "Managed": false})}, id: "It", reason: "--recreate-custom-resources",
		},
		"a handler that is only waited for": {
			resources: object{"It": custom("Seed", object{}), "Logs": with(bucket(""), "DependsOn", "It")}, id: "It", reason: "--recreate-custom-resources",
		},
		"a response that is read": {
			object{"It": custom("Name", object{}), "Logs": ownedBy(object{"Ref": "It"}), "Named": declared("AWS::S3::Bucket", object{"BucketName": object{"Ref": "It"}})},
			tasks.HandoverInput{Custom: true}, "It", "would change Logs, Named (by replacing it)",
		},
		"a cluster":         {object{"It": custom("AWSCDK-EKS-Cluster", object{})}, everything, "It", "second, empty resource"},
		"a record's eraser": {object{"It": custom("DeleteExistingRecordSet", object{})}, everything, "It", "deletes the live resource"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.engine.Providers = &provider.Registry{Fallback: w.cloud, Custom: w.cloud}
			app := w.stack("App", resources(c.resources))
			w.deployed(app)
			deployed := w.owned("App")
			options := w.input(c.flags)
			options.Task.DryRun = c.reason == ""
			h := w.finish(w.submit(tasks.Export, options, app))
			if c.reason == "" {
				w.succeeded(h)
			} else {
				w.refused(h, c.reason)
			}
			if n := w.cfn.ChangeSets(); n > 0 || w.state("App").Handover() != nil {
				t.Errorf("the export has created %d change sets or a marker, want no change", n)
			}

			// The same resources are now in CloudFormation.
			live := maps.Clone(w.cloud.Live)
			w = newWorld(t)
			w.engine.Providers = &provider.Registry{Fallback: w.cloud, Custom: w.cloud}
			w.cfn.Add("App", w.encode(resources(c.resources)), deployed)
			w.cloud.Live = live
			got := w.checkMigration(request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}})
			listed := slices.DeleteFunc(got.Findings, func(f tasks.CheckFinding) bool { return !strings.Contains(f.Summary, "export back") })
			switch {
			case c.reason == "" && len(listed) == 0:
			case len(listed) != 1 || listed[0].Resource != c.id || !strings.Contains(listed[0].Summary+listed[0].Next, c.reason):
				t.Errorf("the check lists %+v, want %q with %q", listed, c.id, c.reason)
			case tasks.VerdictOf(listed) != tasks.VerdictReady:
				t.Errorf("the finding %+v changes the verdict, want it to stay", listed)
			}
		})
	}
}

// receiving is a cloud that records the metadata for cfn-init, as the provider of instances does.
type receiving struct{ *scripted.Cloud }

func (c receiving) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := c.Cloud.Create(ctx, req)
	if req.Signals != nil {
		progress.Attributes = collections.Merge(progress.Attributes, object{provider.SignalsAttribute: req.Signals.Metadata})
	}
	return progress, err
}

// withReceiver deploys a stack whose instance calls cfn-init, and gives CloudFormation its signal receiver.
func (w *world) withReceiver() request.Stack {
	w.engine.Providers = &provider.Registry{Fallback: receiving{w.cloud}}
	metadata := object{signals.InitKey: object{"config": object{"commands": object{"a": object{"command": "configure"}}}}}
	statement := object{"Effect": "Allow", "Action": "cloudformation:DescribeStackResource", "Resource": object{"Ref": "AWS::StackId"}}
	all := roleWith([]any{object{"PolicyName": "init", "PolicyDocument": object{"Statement": []any{statement}}}})
	all["Server"] = with(declared("AWS::EC2::Instance", object{"ImageId": "ami-1", "UserData": "cfn-init --resource Server --role r"}), "Metadata", metadata)
	app := w.stack("App", resources(all))
	w.deployed(app)
	served := resources(object{"Server": object{"Type": resourcetype.WaitConditionHandle, "Metadata": metadata}})
	w.cfn.Add("App", w.encode(with(served, "Description", signals.ReceiverDescription)), nil).Tags = map[string]string{signals.ReceiverTag: "true"}
	return app
}

// servesInit checks that the stack is with Slipway, and that CloudFormation has its receiver.
func (w *world) servesInit() {
	w.Helper()
	w.owns("App", ids{"Role": "role", "Server": "server"})
	s := w.cfn.Find("App")
	if s == nil || !s.Steady() || s.Tags[signals.ReceiverTag] != "true" || !strings.Contains(string(s.Body), `"command":"configure"`) {
		w.Errorf("CloudFormation has %+v, want the receiver with the metadata", s)
	}
	if mark := w.state("App").Handover(); mark != nil {
		w.Errorf("the state has the marker %+v, want none", mark)
	}
}

func TestAKilledExportReplacesTheSignalReceiverOrKeepsIt(t *testing.T) {
	for how, abort := range map[string]bool{"finished": false, "aborted": true} {
		t.Run(how, func(t *testing.T) {
			var app request.Stack
			atEveryWrite(t, func(w *world) runlog.Header {
				app = w.withReceiver()
				return w.submit(tasks.Export, w.input(tasks.HandoverInput{}), app)
			}, func(w *world, _ runlog.Header) {
				w.recoverDead()
				if mark := w.state("App").Handover(); abort && mark != nil && !mark.Decided {
					w.succeeded(w.task(tasks.Export, tasks.HandoverInput{Abort: true}, app))
					w.servesInit()
				}
				w.succeeded(w.task(tasks.Export, tasks.HandoverInput{}, app))
				w.owns("App", nil)
				if got := w.cfn.Find("App").IDs; !maps.Equal(got, ids{"Role": "role", "Server": "server"}) {
					w.Errorf("CloudFormation has %v, want the role and the instance", got)
				}
			})
		})
	}
}

func TestAKilledAbortStillRestoresTheSignalReceiver(t *testing.T) {
	var app request.Stack
	atEveryWrite(t, func(w *world) runlog.Header {
		app = w.withReceiver()
		w.killExport(3, tasks.HandoverInput{}, app)
		return w.submit(tasks.Export, w.input(tasks.HandoverInput{Abort: true}), app)
	}, func(w *world, _ runlog.Header) {
		w.recoverDead()
		if w.state("App").Handover() != nil {
			w.succeeded(w.task(tasks.Export, tasks.HandoverInput{Abort: true}, app))
		}
		w.servesInit()
	})
}

func TestAnExportDeletesNoStackThatOnlyHasTheTagOfAReceiver(t *testing.T) {
	w := newWorld(t)
	app := w.withReceiver()
	w.cfn.Find("App").Body = w.encode(innerTemplate())
	w.refused(w.task(tasks.Export, tasks.HandoverInput{}, app), "CloudFormation has a stack App already")
}

func TestAnExportKeepsTheURLOfANestedTemplateThatIsAnAsset(t *testing.T) {
	hashed := strings.Repeat("ab", 32) + ".json"
	for _, test := range []struct {
		name, key string
		secret    bool
		kept      bool
	}{
		{name: "a key that the CDK has derived from the content", key: hashed, kept: true},
		{name: "a key that may hold another template", key: "inner.json"},
		{name: "a template in which a parameter becomes NoEcho", key: hashed, secret: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t)
			w.engine.Vault = &secret.Vault{Objects: w.engine.Objects, Sealer: &secret.KeyFile{Path: filepath.Join(w.TempDir(), "key")}}
			address := "https://s3.amazonaws.com/assets/" + test.key
			nested := declared(resourcetype.Stack, object{"TemplateURL": address, "Parameters": object{"Word": object{"Ref": "Word"}}})
			app := w.stack("App", with(resources(object{"Inner": nested}), "Parameters", object{"Word": object{"Type": "String", "Default": "swordfish", "NoEcho": test.secret}}))
			inner := w.stack("Inner", with(innerTemplate(), "Parameters", object{"Word": object{"Type": "String"}}))
			app.Nested = map[string]request.Nested{"Inner": {TemplateKey: inner.TemplateKey}}
			w.deployed(app)
			w.succeeded(w.task(tasks.Export, tasks.HandoverInput{}, app))
			if got := cloudformation.Parse(w.cfn.Find("App").Body).Resources["Inner"].Properties["TemplateURL"]; (got == address) != test.kept {
				t.Errorf("the TemplateURL is %v, and the app has %s", got, address)
			}
			if body := string(w.cfn.Find("App-Inner").Body); strings.Contains(body, "SlipwayExport") {
				t.Errorf("the nested stack has the template %s, want the final one", body)
			}
		})
	}
}
