//go:build emulators

package endtoend

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	alarmtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/emulators/bridge"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	cwprovider "github.com/slipway-cdk/slipway/pkg/providers/sdk/cloudwatch"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// releaseTargets has the account and region of each environment. The stack has the same name in all of them.
var releaseTargets = map[string][2]string{"staging": {devAccount, region}, "us": {prodAccount, region}, "eu": {prodAccount, "eu-west-1"}}

const (
	firstFlow = `{type: com.slipway.steps.deploy, environments: [staging, us, eu]}`
	// In this flow, the bake time in production is longer than the test, so the bake step ends only if an alarm fires.
	releaseFlow = `{type: com.gitlab.cd.steps.stage, name: staging, steps: [
			{type: com.slipway.steps.deploy, environment: staging},
			{type: com.slipway.steps.bake, environment: staging, seconds: 1}]},
		{type: com.gitlab.cd.steps.approval},
		{type: com.gitlab.cd.steps.stage, name: production, on_failure: revert, steps: [
			{type: com.slipway.steps.deploy, environments: [us, eu]},
			{type: com.slipway.steps.bake, environments: [us, eu], seconds: 3600, interval: 2}]}`
	// If the alarm is firing, this flow fails before it publishes anything.
	guardedFlow = `{type: com.gitlab.cd.steps.stage, name: eu, steps: [
		{type: com.slipway.steps.bake, environment: eu, seconds: 1}, {type: com.slipway.steps.deploy, environment: eu}]}`

	secretPrefix = "secret-of-"
	kills        = 30
)

// release is a test fixture that rolls out versions of an app to staging and production. Each version has its own file asset and NoEcho
// parameter.
type release struct {
	*multiAccountApp
	mode []string
}

// rolloutOutput is the JSON that the rollout commands print.
type rolloutOutput struct {
	eventlog.Summary
	Reverts []eventlog.Revert
	Plans   []spec.Plan
	Events  []eventlog.Event
}

// TestAnAlarmReturnsProductionToItsPreviousVersion takes an app through staging, a bake, an approval and two production regions. An alarm
// fires in the second region, and production returns to a version whose upload has been deleted. The control plane then repeats the rollout
// while its functions are killed at random AWS calls, and must emit the same events each time. SLIPWAY_KILL_SEED chooses those calls.
func TestAnAlarmReturnsProductionToItsPreviousVersion(t *testing.T) {
	inBothModes(t, func(e *multiAccountApp, mode []string) {
		r := release{e, mode}
		r.createAssetBuckets()
		first := r.start("v1", firstFlow, "SUCCEEDED").ID
		for environment := range releaseTargets {
			r.setAlarm(environment, alarmtypes.StateValueOk)
		}
		r.expireUploads()

		r.checkAndResetCalls()
		events := r.failInProduction("v2", first)
		if mode == nil {
			r.repeatWithKills(len(r.bridgeLog().Calls), first, events)
		}

		failed := r.start("v4", guardedFlow, "FAILED")
		r.setAlarm("eu", alarmtypes.StateValueOk)
		retried := r.rollout(r.colleague(), "SUCCEEDED", "retry", failed.ID)
		// The retry must be attributed to the colleague. That is checked only on a control plane (mode == nil), because the other modes don't
		// identify callers by their credentials.
		if retried.Version != failed.ID || mode == nil && retried.Caller == failed.Caller {
			r.Errorf("%s has deployed version %s, want another caller than %s and version %s", retried.Caller, retried.Version, failed.Caller, failed.ID)
		}
		r.wantDeployed("v4", "eu")

		r.expireUploads()
		r.rollout(r.user, "SUCCEEDED", "revert", "eu", "--stack", r.name+"-web")
		r.wantDeployed("v1", "us", "eu")
		r.wantNoSecrets()
	})
}

// failInProduction rolls out a version, and fires the alarm of the second production region while the rollout is watching it. It returns
// the types of the rollout's events.
func (r release) failInProduction(version, previous string) (events []string) {
	r.setAlarm("eu", alarmtypes.StateValueOk)
	id := r.start(version, releaseFlow, "WAITING").ID
	r.wantDeployed(version, "staging")
	r.wantDeployed("v1", "us", "eu")
	var planned []string
	for _, p := range r.rollout(r.user, "WAITING", "show", id).Plans {
		planned = append(planned, p.Step.Environment)
		if changes := r.text(p.Stacks); !strings.Contains(changes, version+".html") || strings.Contains(changes, secretPrefix) {
			r.Errorf("the plan for %s is %s", p.Step.Environment, r.text(p))
		}
	}
	if !slices.Equal(planned, []string{"us", "eu"}) {
		r.Errorf("the approver sees plans for %v", planned)
	}

	r.rollout(r.user, "", "approve", id)
	log := r.plane.Engine.Log
	if r.mode != nil {
		// With --direct, the run log is stored in the state bucket.
		log = &objects.Store{Objects: r.plane.Engine.Objects}
	}
	r.until("production bakes", func(ctx context.Context) (bool, error) {
		var s eventlog.Summary
		list, err := eventlog.Log{Store: log}.Events(ctx, id, 0)
		s.Add(list...)
		return s.Failure != nil || s.Step != nil && s.Step.Path() == "steps[2].steps[1]", err
	})
	r.wantDeployed(version, "us", "eu")
	r.setAlarm("eu", alarmtypes.StateValueAlarm)

	ended := r.rollout(r.user, "FAILED", "watch", id)
	reverts := []eventlog.Revert{{Environment: "eu", Version: previous}, {Environment: "us", Version: previous}}
	if f := ended.Failure; f.Reason != "com.slipway.reason.alarm_fired" || !strings.Contains(f.Error, "eu-west-1") || !slices.Equal(ended.Reverts, reverts) {
		r.Fatalf("the rollout has failed for %+v, with the reverts %+v", f, ended.Reverts)
	}
	r.wantDeployed(version, "staging")
	r.wantDeployed("v1", "us", "eu")
	r.wantListed("eu "+previous+" DEPLOYED", "staging "+id+" DEPLOYED", "us "+previous+" DEPLOYED")
	for _, e := range ended.Events {
		// Skip these two event types, because killing a Lambda invocation can add more of them.
		if e.Type != eventlog.RunStarted && e.Type != eventlog.Warned {
			events = append(events, e.Type+":"+e.Data.Environment)
		}
	}
	return events
}

// start writes a version of the app, and starts a rollout with the given steps. It returns when the rollout ends or waits for an approval.
func (r release) start(version, steps, status string) rolloutOutput {
	r.Helper()
	parameter := func(name, value string) string {
		return `{"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/NAME/` + name + `", "Type": "String", "Value": ` + value + `}}`
	}
	r.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "web", Name: "NAME-web", Assets: "assets.json"}))
	r.write("assets.json", `{"version": "48.0.0", "files": {"`+version+`": {"source": {"path": "`+r.write(version+".html", version)+`", "packaging": "file"},
		"destinations": {"d": {"bucketName": "NAME-${AWS::AccountId}-${AWS::Region}", "objectKey": "`+version+`.html"}}}}}`)
	r.write("web.json", `{"Parameters": {"Token": {"Type": "String", "NoEcho": true}}, "Resources": {
		"Page": `+parameter("page", `"`+version+`.html"`)+`, "Secret": `+parameter("token", `{"Ref": "Token"}`)+`,
		"Errors": {"Type": "AWS::CloudWatch::Alarm", "Properties": {"AlarmName": "NAME-errors", "Namespace": "NAME", "MetricName": "Errors",
			"Statistic": "Sum", "Period": 60, "EvaluationPeriods": 1, "Threshold": 0, "ComparisonOperator": "GreaterThanThreshold"}}}}`)
	places := map[string]any{}
	for name, at := range releaseTargets {
		places[name] = map[string]any{"account": at[0], "region": at[1], "parameters": map[string]string{"Token": secretPrefix + version + name}}
	}
	flow := r.write("flow.yaml", `{environments: {staging: &all {services: {web: {}}}, us: *all, eu: *all}, steps: [`+steps+`]}`)
	return r.rollout(r.user, status, "run", flow, "--environments", r.write("places.yaml", r.text(places)), "--app", ".", "--until-approval")
}

// rollout runs a command and then checks the rollout's status. An empty status matches any status.
func (r release) rollout(u user, status string, args ...string) (s rolloutOutput) {
	r.Helper()
	out, stderr, _ := u.run(r.T, slices.Concat(commandGroup(args[0]), args, r.mode, []string{"--json"})...)
	if err := json.Unmarshal(out, &s); err != nil || s.ID == "" || !strings.HasPrefix(s.Status, status) {
		r.Fatalf("after rollout %s it is %s, want %s: %v\n%s", args[0], s.Status, status, err, stderr)
	}
	r.Logf("rollout %s: %s is %s", args[0], s.ID, s.Status)
	return s
}

// colleague returns a second simulated user, who has different AWS credentials and a different home directory.
func (r release) colleague() user {
	session, err := sts.NewFromConfig(r.cfg).AssumeRole(r.Context(), &sts.AssumeRoleInput{RoleArn: &r.roles[0], RoleSessionName: aws.String("colleague")})
	r.check(err)
	c := session.Credentials
	return userOf(r.T, r.prefix).with("AWS_ACCESS_KEY_ID="+*c.AccessKeyId, "AWS_SECRET_ACCESS_KEY="+*c.SecretAccessKey, "AWS_SESSION_TOKEN="+*c.SessionToken)
}

func (r release) assetBucket(environment string) (aws.Config, string) {
	at := releaseTargets[environment]
	return r.in(at[0], at[1]), r.name + "-" + at[0] + "-" + at[1]
}

func (r release) createAssetBuckets() {
	for environment := range releaseTargets {
		cfg, name := r.assetBucket(environment)
		in := &sdk.CreateBucketInput{Bucket: &name}
		if cfg.Region != region {
			in.CreateBucketConfiguration = &s3types.CreateBucketConfiguration{LocationConstraint: s3types.BucketLocationConstraint(cfg.Region)}
		}
		_, err := s3store.NewClient(cfg, "").CreateBucket(r.Context(), in)
		r.check(err)
	}
}

func (r release) setAlarm(environment string, to alarmtypes.StateValue) {
	r.Helper()
	at := releaseTargets[environment]
	_, err := cwprovider.NewClient(r.in(at[0], at[1])).SetAlarmState(r.Context(),
		&cloudwatch.SetAlarmStateInput{AlarmName: aws.String(r.name + "-errors"), StateValue: to, StateReason: aws.String("set by the test")})
	r.check(err)
}

// expireUploads deletes all uploads, as the bucket's lifecycle rule does after UploadDays.
func (r release) expireUploads() {
	if r.mode != nil {
		return
	}
	client, bucket := s3store.NewClient(r.cfg, ""), &r.descriptor.UploadsBucket
	list, err := client.ListObjectVersions(r.Context(), &sdk.ListObjectVersionsInput{Bucket: bucket, Prefix: aws.String(layout.UploadsPrefix)})
	r.check(err)
	if len(list.Versions) == 0 || aws.ToBool(list.IsTruncated) {
		r.Fatalf("the bucket lists %d uploads", len(list.Versions))
	}
	for _, v := range list.Versions {
		_, err := client.DeleteObject(r.Context(), &sdk.DeleteObjectInput{Bucket: bucket, Key: v.Key, VersionId: v.VersionId})
		r.check(err)
	}
}

// wantDeployed checks that each environment has the asset and the secret of the given version.
func (r release) wantDeployed(version string, environments ...string) {
	r.Helper()
	for _, environment := range environments {
		cfg, bucket := r.assetBucket(environment)
		value := func(name string) *string {
			found, err := ssm.NewFromConfig(cfg).GetParameter(r.Context(), &ssm.GetParameterInput{Name: aws.String("/" + r.name + "/" + name)})
			r.check(err)
			return found.Parameter.Value
		}
		object, err := s3store.NewClient(cfg, "").GetObject(r.Context(), &sdk.GetObjectInput{Bucket: &bucket, Key: value("page")})
		r.check(err)
		page, err := io.ReadAll(object.Body)
		r.check(cmp.Or(err, object.Body.Close()))
		if token := *value("token"); string(page) != version || token != secretPrefix+version+environment {
			r.Errorf("%s has the page %s and the token %s, want those of %s", environment, page, token, version)
		}
	}
}

// wantListed checks the output of `rollout list` for this app's environments.
func (r release) wantListed(want ...string) {
	r.Helper()
	var list []versions.Deployed
	r.check(json.Unmarshal(r.user.must(r.T, append([]string{"rollout", "list", "--versions", "--json"}, r.mode...)...), &list))
	var got []string
	for _, d := range list {
		if slices.Contains(d.Stacks, r.name+"-web") {
			got = append(got, d.Environment+" "+d.Version+" "+d.Status)
		}
	}
	if !slices.Equal(got, want) {
		r.Errorf("the versions are %q, want %q", got, want)
	}
}

// wantNoSecrets checks that the data stored by rollouts contains no parameter value in plain text.
func (r release) wantNoSecrets() {
	infos, err := r.plane.Engine.Objects.List(r.Context(), "slipway/rollouts/", objectstore.Bounds{})
	r.check(err)
	for _, info := range infos {
		object, err := r.plane.Engine.Objects.Get(r.Context(), info.Key)
		r.check(err)
		if strings.Contains(string(object.Body), secretPrefix) {
			r.Errorf("%s has a secret", info.Key)
		}
	}
}

// repeatWithKills repeats the test's rollout, and kills Lambda invocations at random AWS calls, until enough have been killed. The calls
// argument is the number of AWS calls in a rollout without kills. The random positions go up to twice that number, because retries after a
// kill add calls. A rollout may therefore end before it reaches all of the positions.
func (r release) repeatWithKills(calls int, previous string, want []string) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SLIPWAY_KILL_SEED"), "0"), 10, 64)
	r.check(err)
	r.Logf("a release makes %d calls; SLIPWAY_KILL_SEED=%d kills at the same fractions of them", calls, seed)
	defer r.bridgeRequest(http.MethodPut, "/bridge/kills", nil)
	random, killed := rand.New(rand.NewPCG(seed, 0)), map[string]int{}
	for round, total := 1, 0; total < kills; round++ {
		if round > kills {
			r.Fatal("the bridge kills nothing")
		}
		at := url.Values{}
		for range kills / 2 {
			at.Add("at", strconv.Itoa(int(random.Float64()*2*float64(calls))))
		}
		r.checkAndResetCalls()
		r.bridgeRequest(http.MethodPut, "/bridge/kills?"+at.Encode(), nil)
		if events := r.failInProduction(fmt.Sprint("v3.", round), previous); !slices.Equal(events, want) {
			r.Errorf("with kills the events are\n  %s, and without them\n  %s", events, want)
		}
		for _, i := range r.bridgeLog().Invocations {
			if i.ErrorType == bridge.ErrorExit {
				killed[strings.TrimPrefix(i.Function, r.prefix+"-")]++
				total++
			}
		}
		r.Logf("invocations killed so far: %v", killed)
	}
}
