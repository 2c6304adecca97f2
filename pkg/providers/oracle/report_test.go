package oracle

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
)

const reportFile = "testdata/report.md"

// TestReport keeps testdata/report.md in sync with the recorded results.
func TestReport(t *testing.T) {
	trials, err := Trials()
	if err != nil {
		t.Fatal(err)
	}
	explanations, err := Explanations()
	if err != nil {
		t.Fatal(err)
	}
	want, err := report("results", trials, explanations)
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, reportFile, want)
}

// viaCloudFormation lists the types whose SDK providers use CloudFormation themselves, so there is nothing to compare.
var viaCloudFormation = []string{"AWS::CloudFormation::WaitCondition", "AWS::CloudFormation::WaitConditionHandle"}

// Every trial must have an update that changes something. Otherwise the comparison after the update would repeat the one after the create.
func TestTrialsUseSDKProvidersAndHaveAChange(t *testing.T) {
	trials, err := Trials()
	if err != nil {
		t.Fatal(err)
	}
	if len(trials) < 20 {
		t.Errorf("there are %d trials", len(trials))
	}
	var direct []string
	for _, c := range services.Coverage() {
		direct = append(direct, c.Type)
	}
	tried := slices.Concat(unsupportedByEmulator, viaCloudFormation)
	for _, trial := range trials {
		tried = append(tried, trial.Types()...)
		for _, typeName := range trial.Types() {
			if !slices.Contains(direct, typeName) {
				t.Errorf("%s: %s has no direct provider", trial.Name, typeName)
			}
		}
		if text(trial.Template) == text(trial.Changed()) || trial.About == "" {
			t.Errorf("%s: the change changes nothing, or nothing says what it is about", trial.Name)
		}
	}
	// These types can't be compared, because MiniStack's CloudFormation generates an ID for them but creates no resource.
	tried = append(tried, "AWS::ApiGateway::RequestValidator", "AWS::AppSync::FunctionConfiguration", "AWS::CloudFront::CloudFrontOriginAccessIdentity")
	// These two types can't be tested. They need a Flink application and an RDS proxy, which Slipway can create only through Cloud Control.
	tried = append(tried, "AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption", "AWS::RDS::DBProxyTargetGroup")
	for _, typeName := range direct {
		if !slices.Contains(tried, typeName) {
			t.Errorf("%s is in no trial", typeName)
		}
	}
}

func TestEveryExplanationCitesDocumentation(t *testing.T) {
	explanations, err := Explanations()
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range explanations {
		if !strings.HasPrefix(e.Page, "https://docs.aws.amazon.com/") || e.Because == "" || !slices.Contains([]string{"ours", "theirs", "both"}, e.Right) {
			t.Errorf("%s of %s: %+v", e.What, e.Type, e)
		}
	}
}

// TestOurDeletionsLeaveNothing checks that Slipway's stack deletions left no resource behind in the last recorded emulator run.
func TestOurDeletionsLeaveNothing(t *testing.T) {
	trials, err := Trials()
	if err != nil {
		t.Fatal(err)
	}
	for _, trial := range trials {
		m, err := measured.Read[Measured]("results", trial.Name)
		if err != nil {
			t.Fatal(err)
		}
		if !m.Deleted || m.Create == 0 || m.Update == 0 || !slices.Equal(m.Types, trial.Types()) {
			t.Errorf("%s: on record is %+v", trial.Name, m)
		}
	}
}
