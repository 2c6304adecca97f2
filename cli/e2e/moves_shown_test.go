package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// queuesIn returns the template of the stack Data, with two named queues in a construct.
func queuesIn(construct string) string {
	queue := func(name string) string {
		return fmt.Sprintf(`"%[1]s%[2]s": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "%[2]s"},
			"Metadata": {"aws:cdk:path": "Data/%[1]s/%[2]s/Resource"}}`, construct, name)
	}
	return templateWith(queue("Jobs"), queue("Mail"))
}

func TestAMovedConstructReadsAsOneMove(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", queuesIn("Shop"))
	w.expect(0, deployAll)
	w.synth("Data", queuesIn("Store"))
	w.expect(0, "refactor --dry-run", "move Data/Shop/Jobs AWS::SQS::Queue", "to Data/Store/Jobs")

	w.moves("Data/Shop", "Data/Store")
	w.expect(0, "diff", "move Store 2 resources (moved from Data/Shop)", "!Store/Jobs", "2 to move")
	w.expect(0, "diff --verbose", "move Store/Jobs", "(moved from Data/Shop/Jobs)")
	w.expect(0, deployAll, "(moved from Data/Shop)", "!has moved", ": 2 moved", "!no changes", "!2 unchanged")
	w.expect(0, "runs list", "2 moved")

	w.expect(0, "orphan Data StoreJobs --yes --app "+w.app, "forget Data/Store/Jobs AWS::SQS::Queue")
	w.expect(0, "import Data --yes", "import Data/Store/Jobs AWS::SQS::Queue")
}

func TestARenameShowsNoDeleteOfAGeneratedOutput(t *testing.T) {
	w := newGroupWorld(t)
	synth := func(id string, attributes ...string) {
		outputs := collections.Map(attributes, func(name string) string {
			return fmt.Sprintf(`"PublishOutputFnGetAtt%s%s0123ABCD": {"Value": {"Fn::GetAtt": [%[1]q, %[2]q]}}`, id, name)
		})
		w.synth("Data", `{"Resources": {"`+id+`": {"Type": "AWS::SQS::Queue"}}, "Outputs": {`+strings.Join(outputs, ",")+`}}`)
	}
	synth("Jobs", "Arn", "QueueName")
	w.expect(command.ExitDone, "deploy --all --yes")
	w.moves("Data.Jobs", "Data.Tasks")

	synth("Tasks", "Arn", "QueueName")
	w.expect(command.ExitDone, "diff", "1 to move", "!output")

	synth("Tasks", "Arn")
	w.expect(command.ExitDone, "diff", "delete output PublishOutputFnGetAttJobsQueueName", "!JobsArn")
}
