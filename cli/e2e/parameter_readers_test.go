package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
)

// topicInParameter is a stack that passes the ARN of a topic on in the SSM parameter /topic.
func topicInParameter(name string) string {
	return resourcesOf(topicCalled("News", name),
		`"Out": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/topic", "Value": {"Ref": "News"}}}`)
}

func queueTagged(value string) string {
	return `"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": "topic", "Value": ` + value + `}]}}`
}

var (
	readsByReference = resourcesOf(queueTagged(`"{{resolve:ssm:/topic}}"`))
	readsByParameter = `{"Parameters": {"In": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/topic"}}, "Resources": {` +
		queueTagged(refTo("In")) + `}}`
)

// topicIsReplaced returns a world whose app replaces the deployed topic of topicInParameter.
func topicIsReplaced(t *testing.T, reader string) groupWorld {
	w := newGroupWorld(t)
	w.synth("Data", topicInParameter("old"), "Use<Data", reader)
	w.expect(0, deployAll)
	w.synth("Data", topicInParameter("new"), "Use<Data", reader)
	return w
}

func TestACleanupWaitsForAStackThatReadsThroughSSM(t *testing.T) {
	w := topicIsReplaced(t, readsByParameter)

	out, _ := w.execute("deploy", "--all", "--yes", "--app", w.app)

	_, afterUpdate, _ := strings.Cut(out, "updated Use/Queue")
	clitest.Output(t, afterUpdate).Has("deleted Data/News")
	w.wantTopics("new")
}

func TestAResourceStaysWhileADynamicReferenceStillNamesIt(t *testing.T) {
	w := topicIsReplaced(t, readsByReference)

	w.expect(2, deployAll, "Use/Queue still uses it")
	advised := w.advised(2, deployAll, "--resend-references")
	w.wantTopics("new", "old")

	w.expect(0, advised+" --yes")
	w.wantTopics("new")
	w.wantProperty("AWS::SQS::Queue", ":new")
	w.expect(0, "diff --all --fail")
}

func TestAnUnselectedReaderOfAParameterOnlyPostponesTheDelete(t *testing.T) {
	w := topicIsReplaced(t, readsByParameter)

	w.expect(0, "deploy Data --yes", "is not deleted yet")
	w.wantTopics("new", "old")

	w.expect(0, deployAll)
	w.wantTopics("new")
}

func TestANameCanStillMoveToADependentStack(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", resourcesOf(plainQueue, topicCalled("News", "old")), "Use<Data", resourcesOf(plainQueue))
	w.expect(0, deployAll)

	w.synth("Data", resourcesOf(plainQueue), "Use<Data", resourcesOf(plainQueue, topicCalled("Other", "old")))

	w.expect(0, deployAll)
	w.wantTopics("old")
}
