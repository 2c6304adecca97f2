package e2e

import "testing"

func TestAPreviewThatDeletesOutsideItselfPutsDataAtRisk(t *testing.T) {
	const (
		jobs = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs"}}},
			"Outputs": {"Arn": {"Value": {"Fn::GetAtt": ["Queue", "Arn"]}, "Export": {"Name": "jobs"}}}}`
		unasked = "deploy Web --exclusively --preview pr-1 --require-approval stateful"
		deletes = "consumes and deletes the messages of arn:aws:sqs:us-east-1:123456789012:jobs"
	)
	for name, source := range map[string]string{
		"a literal":   `"arn:aws:sqs:us-east-1:123456789012:jobs"`,
		"an import":   `{"Fn::ImportValue": "jobs"}`,
		"an output":   `{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "Arn"}}`,
		"a parameter": `{"Ref": "Source"}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("Data", jobs, "Web", `{"Parameters": {"Source": {"Type": "String", "Default": "arn:aws:sqs:us-east-1:123456789012:jobs"}},
				"Resources": {`+loggingFunction+`, "Poller": {"Type": "AWS::Lambda::EventSourceMapping",
					"Properties": {"FunctionName": {"Ref": "Worker"}, "EventSourceArn": `+source+`}}}}`)
			w.expect(0, "deploy Data --yes")
			w.expect(0, "diff Web --fail-on stateful", "!outside the preview")
			w.expect(1, unasked, "Changes of the level stateful Web/Poller "+deletes, "!with its data")
			w.expect(1, "deploy Web --exclusively --preview pr-1 --yes", "Web/Poller deletes data outside its preview")
			w.expect(0, "deploy Web --exclusively --preview pr-1 --yes --allow-change stateful=Web/Poller", deletes)
			w.expect(0, unasked, "the preview "+deletes)
		})
	}
}

func TestRefusalsThatAdviseADestroyNameTheData(t *testing.T) {
	const table = "Table (AWS::DynamoDB::Table)"
	t.Run("a preview", func(t *testing.T) {
		w := newGroupWorld(t)
		w.synth("Web", templateWith(guardedTable("orders")))
		w.expect(0, deployPreview)
		w.expect(1, "deploy Web --yes", "destroy --group pr-1", "The preview has data in Web/"+table)
		w.synth("Other", templateWith(guardedTable("orders")))
		w.expect(1, "deploy Other --yes", "destroy --group pr-1", "It has data in Web/"+table)
	})
	t.Run("a namesake", func(t *testing.T) {
		w := newGroupWorld(t)
		w.synth("Web", templateWith(guardedTable("orders")))
		w.expect(0, "deploy Web --yes")
		w.expect(1, "destroy Web --from-state --account 111122223333 --yes", "It has data in "+table)
	})
	t.Run("an importer", func(t *testing.T) {
		w := newGroupWorld(t)
		w.synth("Data", exportsQueue, "Web<Data", templateWith(guardedTable("orders"),
			`"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": "url"}}}`))
		w.expect(0, "deploy --all --yes")
		w.expect(1, "destroy Data --from-state --yes", "Stack Web has data in "+table)
	})
	t.Run("a protected stack without resources", func(t *testing.T) {
		w := newGroupWorld(t)
		w.synth("Protected", templateWith(guardedTable("orders")))
		w.expect(0, "deploy --all --yes")
		w.synth("Protected", templateWith())
		w.expect(1, "deploy --all --yes", "--remove-protection", "It has data in "+table)
	})
}
