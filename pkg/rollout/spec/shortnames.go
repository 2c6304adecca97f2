package spec

import "github.com/slipway-cdk/slipway/pkg/rollout"

// ShortTypes has the built-in step types by the short names that a flow file may use. The command line replaces them, so a rollout's
// program and events have only the full names.
var ShortTypes = map[string]string{
	"stage": StageType, "approval": ApprovalType, "wait": WaitType, "deploy": DeployType, "destroy": DestroyType,
	"bake": rollout.StacksSteps + "bake", "verify": rollout.StacksSteps + "verify",
	"smoke": rollout.StacksSteps + "smoke", "probe": rollout.StacksSteps + "probe",
}

// UnsupportedType is the reason with which a rollout's program rejects a step whose type no driver has registered.
const UnsupportedType = "com.gitlab.cd.reason.unsupported_step_type"

// ExpandTypes replaces the short types of the steps of a flow or a stage, except those for which isTaken is true.
func ExpandTypes(flow any, isTaken func(short string) bool) {
	steps, _ := Members(flow)["steps"].([]any)
	for _, step := range steps {
		fields := Members(step)
		if short, _ := fields["type"].(string); ShortTypes[short] != "" && !isTaken(short) {
			fields["type"] = ShortTypes[short]
		}
		if fields["type"] == StageType {
			ExpandTypes(step, isTaken)
		}
	}
}
