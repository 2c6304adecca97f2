//go:build emulators

package endtoend

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// stageAccounts has the account of each Stage of the app.
var stageAccounts = map[string]string{"Dev": account, "Staging": devAccount, "Prod": prodAccount}

// The production alarm never receives data, so every bake step (a step that watches alarms after a deploy) fails.
const stagesFlow = `steps:
  - {type: com.slipway.steps.deploy, environment: dev, options: OPTIONS}
  - {type: com.slipway.steps.deploy, environment: staging, options: OPTIONS}
  - {type: com.gitlab.cd.steps.stage, name: production, on_failure: revert, steps: [{type: com.slipway.steps.deploy, environment: prod, options: OPTIONS} BAKE]}`

func TestAnAppWithThreeStagesIsRevertedToItsResources(t *testing.T) {
	inBothModes(t, func(e *multiAccountApp, mode []string) {
		r := release{e, mode}
		rule := map[string]any{
			"principals": []string{"*"}, "stacks": []string{"*"}, "accounts": threeAccounts, "roles": e.roles, "options": []string{"*"},
			"commands": []string{"deploy", "refactor", "drift", "drift-revert"},
		}
		_, err := e.plane.Engine.Objects.Put(e.Context(), layout.PolicyKey, []byte(e.text(map[string]any{"version": 1, "rules": []any{rule}})), objectstore.Condition{})
		e.check(err)
		for _, id := range threeAccounts {
			r.putParameter(id, "image", "good")
		}
		r.createStageBucket(account)
		r.createStageBucket(devAccount)

		// The production account has no asset bucket yet, so the rollout fails before it deploys to any account.
		refused := r.rollStages("FAILED", "Page", true, "{}", "")
		if f := refused.Failure; !strings.Contains(f.Error, "prod is not ready") || len(r.tables(account)) > 0 {
			e.Fatalf("the rollout has failed for %+v, and dev has the tables %v", f, r.tables(account))
		}
		r.createStageBucket(prodAccount)
		first := r.rollStages("SUCCEEDED", "Page", true, "{}", "")
		tables := r.tables(prodAccount)

		r.putParameter(devAccount, "page", "by hand")
		if f := r.rollStages("FAILED", "Page", true, "{onDrift: fail}", "").Failure; !strings.HasSuffix(f.Reason, "drift_found") {
			e.Fatalf("the rollout has failed for %+v", f)
		}

		// The next version is meant to fail and be reverted. It changes the logical ID of an SSM parameter and drops the table. It also
		// reads a different "image" value from SSM.
		r.putParameter(prodAccount, "image", "bad")
		bake := ", {type: com.slipway.steps.bake, environment: prod, seconds: 1}"
		bad := r.rollStages("FAILED", "Renamed", false, "{moves: {Web.Page: Web.Renamed}, onDrift: revert}", bake)
		if len(bad.Reverts) != 1 || bad.Reverts[0].Error != "" || bad.Reverts[0].Version != first.ID {
			e.Fatalf("the rollout has failed for %+v, with the reverts %+v", bad.Failure, bad.Reverts)
		}
		if now := r.tables(prodAccount); !slices.Equal(now, tables) {
			e.Errorf("production has the tables %v, want %v", now, tables)
		}
		for id, want := range map[string]string{prodAccount: "good " + tables[0], devAccount: "good none"} {
			found, err := ssm.NewFromConfig(e.in(id, region)).GetParameter(e.Context(), &ssm.GetParameterInput{Name: aws.String("/" + e.name + "/page")})
			e.check(err)
			if got := *found.Parameter.Value; got != want {
				e.Errorf("the page in %s is %q, want %q", id, got, want)
			}
		}
	})
}

// rollStages writes a version of the app with three CDK Stages, and rolls it out. The logicalID argument is the logical ID that the app's
// SSM parameter has in this version.
func (r release) rollStages(status, logicalID string, hasTable bool, options, bake string) rolloutOutput {
	r.Helper()
	table, tableName := "", "none"
	if hasTable {
		table, tableName = `"Orders": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}},`, "${Orders}"
	}
	r.write("web.json", `{"Parameters": {"Image": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/NAME/image"}}, "Resources": {`+table+`
		"`+logicalID+`": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/NAME/page", "Type": "String", "Value": {"Fn::Sub": "${Image} `+tableName+`"}}},
		"Errors": {"Type": "AWS::CloudWatch::Alarm", "Properties": {"AlarmName": "NAME-errors", "Namespace": "NAME", "MetricName": "Errors",
			"Statistic": "Sum", "Period": 60, "EvaluationPeriods": 1, "Threshold": 0, "ComparisonOperator": "GreaterThanThreshold"}}}}`)
	r.write("assets.json", `{"version": "48.0.0", "files": {"page": {"source": {"path": "`+r.write("page.html", "page")+`", "packaging": "file"},
		"destinations": {"d": {"bucketName": "NAME-${AWS::AccountId}", "objectKey": "page.html"}}}}}`)
	var stacks []testfiles.Stack
	for _, stage := range slices.Sorted(maps.Keys(stageAccounts)) {
		stacks = append(stacks, testfiles.Stack{
			ID: stage + "Web", Name: "NAME-" + stage, DisplayName: stage + "/Web", Template: "web.json", Assets: "assets.json",
			Account: stageAccounts[stage], Region: region,
		})
	}
	r.write("manifest.json", testfiles.Manifest(stacks...))
	flow := r.write("flow.yaml", strings.NewReplacer("OPTIONS", options, "BAKE", bake).Replace(stagesFlow))
	return r.rollout(r.user, status, "run", flow, "--app", ".", "--until-approval")
}

func (r release) createStageBucket(id string) {
	_, err := s3store.NewClient(r.in(id, region), "").CreateBucket(r.Context(), &sdk.CreateBucketInput{Bucket: aws.String(r.name + "-" + id)})
	r.check(err)
}

func (r release) putParameter(id, name, value string) {
	in := &ssm.PutParameterInput{Name: aws.String("/" + r.name + "/" + name), Value: &value, Type: "String", Overwrite: aws.Bool(true)}
	_, err := ssm.NewFromConfig(r.in(id, region)).PutParameter(r.Context(), in)
	r.check(err)
}

// tables returns the app's tables in an account.
func (r release) tables(id string) []string {
	list, err := dynamodb.NewFromConfig(r.in(id, region)).ListTables(r.Context(), &dynamodb.ListTablesInput{})
	r.check(err)
	return slices.DeleteFunc(list.TableNames, func(name string) bool { return !strings.HasPrefix(name, r.name) })
}
