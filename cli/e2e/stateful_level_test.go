package e2e

import (
	"strings"
	"testing"
)

const guardedDeploy = "deploy --all --require-approval stateful"

func TestWhatTheLevelStatefulStopsAt(t *testing.T) {
	const parameter = `"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "setting", "Type": "String", "Value": "given"}}`
	logs := func(name, policy string) string {
		return `"Logs": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "` + policy + `", "UpdateReplacePolicy": "` + policy + `",
			"Properties": {"LogGroupName": ` + name + `}}`
	}
	const ofWorker = `{"Fn::Join": ["", ["/aws/lambda/", {"Ref": "Worker"}]]}`
	withLogs := loggingFunction + "," + logs(ofWorker, "Retain")
	chosenLogs := strings.Replace(loggingFunction, `"Handler"`, `"LoggingConfig": {"LogGroup": {"Ref": "Logs"}}, "Handler"`, 1) + "," + logs(`"chosen"`, "Retain")
	expiring := strings.Replace(unprotectedTable("orders"), `"BillingMode"`, `"TimeToLiveSpecification": {"AttributeName": "at", "Enabled": true}, "BillingMode"`, 1)
	const topic = `"Topic": {"Type": "AWS::SNS::Topic"}`
	for name, c := range map[string]struct {
		before, inner, after string
		meanwhile            func(groupWorld)
		// says is empty if the deploy passes.
		says []string
	}{
		"a new time to live":          {before: unprotectedTable("orders"), after: expiring, says: []string{"Table is updated, which turns on the time to live"}},
		"a nested stack without data": {before: innerStack, inner: topic + "," + parameter},
		"a nested stack with a table": {
			before: innerStack, inner: unprotectedTable("orders"), says: []string{"Table is deleted with its data", "Data at risk: "},
		},
		"a nested stack with a retained table": {
			before: innerStack, inner: guardedTable("orders"), says: []string{"Table leaves the stack", "!deleted with its data"},
		},
		"the retained log group of a removed function": {before: withLogs},
		"the retained log group of a renamed function": {before: withLogs, after: strings.Replace(withLogs, `"worker"`, `"other"`, 1)},
		"a retained log group that a function chooses": {before: chosenLogs},
		"a function's log group that is deleted":       {before: loggingFunction + "," + logs(ofWorker, "Delete"), says: []string{"Logs is deleted with its data"}},
		"a retained log group of no function":          {before: loggingFunction + "," + logs(`"audit"`, "Retain")},
		"a parameter with the template's value":        {before: parameter},
		"a parameter that was overwritten": {
			before: parameter, says: []string{"Setting is deleted with its data", "!by hand"},
			meanwhile: func(w groupWorld) { w.setByHand("AWS::SSM::Parameter", "setting", "Value", "given", "by hand") },
		},
		"a parameter that can't be read": {
			before: parameter, says: []string{"Setting is deleted with its data"},
			meanwhile: func(w groupWorld) { w.reads.reset(deniedReads("ssm:GetParameter")...) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.write("inner.json", templateWith(c.inner))
			w.synth("App", templateWith(plainQueue, c.before))
			w.expect(0, guardedDeploy)
			if c.meanwhile != nil {
				c.meanwhile(w)
			}
			w.synth("App", templateWith(strings.TrimSuffix(plainQueue+","+c.after, ",")))
			if len(c.says) == 0 {
				w.expect(0, guardedDeploy, "!with its data")
			} else {
				w.expect(1, guardedDeploy, append(c.says, "approval is needed")...)
			}
		})
	}
}

func TestTheLevelStatefulLetsThePruneOfAParameterPass(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Settings", templateWith(`"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "given"}}`))
	w.expect(0, deployShop)
	w.synth("Api", oneQueue)
	w.expect(0, guardedDeploy+" --group shop --prune")
	w.wantStacks("Api")
}

func TestYesApprovesNoLossOfData(t *testing.T) {
	for name, c := range map[string]struct{ before, after string }{
		"a table is removed":           {templateWith(plainQueue, unprotectedTable("orders")), templateWith(plainQueue)},
		"a retained table is replaced": {templateWith(guardedTable("orders")), templateWith(guardedTable("empty"))},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", c.before)
			w.expect(0, guardedDeploy)
			w.synth("App", c.after)
			w.expect(1, guardedDeploy, "approval is needed")
			w.expect(1, "deploy --all --yes", "`--allow-change stateful=App/Table`")
			w.expect(0, "deploy --all --yes --allow-change stateful=App/Table")
			w.expect(0, "diff --fail")
		})
	}
}

func TestOnlyAPreviewReplacesATableWithItsDataUnasked(t *testing.T) {
	for command, want := range map[string]struct {
		code int
		text string
	}{
		"deploy --all --yes": {1, "--force-stateful-recreation"},
		deployPreview:        {0, "1 replaced"},
	} {
		t.Run(command, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(unprotectedTable("orders")))
			w.expect(0, command)
			w.synth("App", templateWith(unprotectedTable("empty")))
			w.expect(want.code, command, want.text)
		})
	}
}
