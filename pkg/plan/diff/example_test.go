package diff_test

import (
	"fmt"
	"log"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Compute compares a template with the state of a stack. The embedded resource schemas decide which changes need a replacement.
func ExampleCompute() {
	deployed := &state.Record{Resources: map[string]*state.Resource{
		"Alerts": {ResourceType: "AWS::SNS::Topic", PhysicalID: "alerts", Properties: map[string]any{"DisplayName": "Alerts"}},
		"Jobs":   {ResourceType: "AWS::SQS::Queue", PhysicalID: "jobs", Properties: map[string]any{"QueueName": "jobs"}},
		"Logs":   {ResourceType: "AWS::Logs::LogGroup", PhysicalID: "logs"},
	}}
	desired, err := template.Parse([]byte(`{"Resources": {
		"Alerts": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": "Alarms"}},
		"Jobs":   {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "tasks"}},
		"Files":  {"Type": "AWS::S3::Bucket"}
	}}`))
	if err != nil {
		log.Fatal(err)
	}

	result, diagnostics := diff.Compute(diff.Input{Record: deployed, Template: desired, Dependencies: template.Dependencies(desired, nil)})
	if diagnostics.HasErrors() {
		log.Fatal(diagnostics)
	}
	for _, change := range result.Changes {
		fmt.Println(change.Action, change.LogicalID)
		for _, property := range change.Changes {
			fmt.Printf("  %s: %v -> %v\n", property.Path, property.Old, property.New)
		}
	}
	// Output:
	// update Alerts
	//   DisplayName: Alerts -> Alarms
	// replace Jobs
	//   QueueName: jobs -> tasks
	// create Files
	// delete Logs
}
