package e2e

import (
	"fmt"
	"testing"
)

func handled(id, typeName, policy, properties string) string {
	return fmt.Sprintf(`%q: {"Type": %q, "DeletionPolicy": %q, "Properties": {"ServiceToken": {"Fn::GetAtt": ["Handler", "Arn"]}%s}}`, id, typeName, policy, properties)
}

func TestWhichDeletesOfOtherTypesPutDataAtRisk(t *testing.T) {
	const mayDelete = "is deleted, and its handler may delete data"
	custom := func(typeName, properties string) string { return handled("Old", typeName, "Delete", properties) }
	zone := func(name, more string) string {
		return `"Old": {"Type": "AWS::Route53::HostedZone", "Properties": {"Name": "` + name + `"` + more + `}}`
	}
	const model = "Custom::AmplifyDynamoDBTable"
	for name, c := range map[string]struct {
		before, after string
		// says is empty if the deploy passes.
		says string
	}{
		"a renamed model":          {custom(model, ""), handled("New", model, "Delete", ""), mayDelete},
		"an updated model":         {custom(model, `, "A": 1`), custom(model, `, "A": 2`), ""},
		"a retained model":         {handled("Old", model, "Retain", ""), spareTopic, ""},
		"a trigger":                {custom("Custom::Trigger", ""), spareTopic, ""},
		"a Helm chart":             {custom("Custom::AWSCDK-EKS-HelmChart", ""), spareTopic, mayDelete},
		"a call without a Delete":  {custom("Custom::AWS", `, "Create": "{}"`), spareTopic, ""},
		"such a call, named":       {custom("Custom::Lookup", `, "Create": "{}", "InstallLatestAwsSdk": false`), spareTopic, ""},
		"a call with a Delete":     {custom("Custom::AWS", `, "Delete": "{}"`), spareTopic, mayDelete},
		"a public zone":            {zone("a.example", ""), spareTopic, "is deleted, and its name servers are lost"},
		"a zone with another name": {zone("a.example", ""), zone("b.example", ""), "is replaced, and its name servers are lost"},
		"a private zone":           {zone("a.example", `, "VPCs": [{"VPCId": "vpc-12345678", "VPCRegion": "us-east-1"}]`), spareTopic, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(emptyingHandler, c.before))
			w.expect(0, guardedDeploy)
			w.synth("App", templateWith(emptyingHandler, c.after))
			if c.says == "" {
				w.expect(0, guardedDeploy)
				return
			}
			w.expect(1, guardedDeploy, stopped, c.says, "!No stateful resource")
			w.write("risk.cel", "changes.exists(c, c.dataAtRisk) && !changes.exists(c, c.stateful)")
			w.expect(0, deployAll+anyLoss+" --policy "+w.app+"/risk.cel")
		})
	}
}

func TestAStoreOfARenamedStackPutsDataAtRisk(t *testing.T) {
	const says = "Sales/Table is a new, empty resource, and seems to take the place of Orders/Table"
	k := referenceKind{weak: true}
	// The other stack reads the service's topic, so no value of a store switches.
	synth := func(w groupWorld, service, table string) {
		w.synth(service, k.publishing(service, "Spare", spareTopic, retainedTable(table, "id")), "Edge<"+service, templateWith(valueUser(k.read(service, "Spare"))))
	}
	for name, play := range map[string]func(groupWorld){
		"all stacks": func(w groupWorld) {
			synth(w, "Sales", "Table")
			w.expect(1, guardedDeploy, stopped, says)
			w.write("risk.cel", "changes.filter(c, c.dataAtRisk)")
			w.expect(1, deployAll+" --policy "+w.app+"/risk.cel", "Sales/Table")
			w.expect(0, deployAll+anyLoss)
			w.expect(0, "diff --all --fail-on stateful")
		},
		"only the new stack": func(w groupWorld) {
			synth(w, "Sales", "Table")
			w.expect(1, "deploy Sales --require-approval stateful", stopped, says)
		},
		"another logical ID": func(w groupWorld) {
			synth(w, "Sales", "Carts")
			w.expect(0, guardedDeploy)
		},
		"a recorded move": func(w groupWorld) {
			synth(w, "Sales", "Table")
			w.moves("Orders", "Sales")
			w.expect(0, guardedDeploy)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			synth(w, "Orders", "Table")
			w.expect(0, guardedDeploy)
			play(w)
		})
	}
	t.Run("the only stack of a group", func(t *testing.T) {
		w := newGroupWorld(t)
		w.synth("Orders", templateWith(retainedTable("Table", "id")))
		w.expect(0, guardedDeploy+" --group shop")
		w.synth("Sales", templateWith(retainedTable("Table", "id")))
		w.expect(1, guardedDeploy+" --group shop", stopped, says)
	})
}

func TestARetainedCustomResourceDoesNotHoldItsHandler(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic, emptyingHandler, handled("Version", "Custom::Version", "Retain", "")))
	w.expect(0, deployAll)
	w.synth("App", templateWith(spareTopic))
	w.expect(0, deployAll)
	if left := w.liveOf("AWS::Lambda::Function"); len(left) > 0 {
		t.Errorf("the handler %q is left", left)
	}
}

func TestASnapshotPolicyOnAFileSystemOnlyStopsItsDelete(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", templateWith(spareTopic, `"Files": {"Type": "AWS::EFS::FileSystem", "DeletionPolicy": "Snapshot", "UpdateReplacePolicy": "Snapshot"}`))
	w.expect(0, deployAll, "has no snapshots", "--skip-final-snapshot")
	w.synth("App", templateWith(spareTopic))
	w.expect(2, deployAll+anyLoss, "--skip-final-snapshot", "!after a final snapshot")
	if len(w.liveOf("AWS::EFS::FileSystem")) != 1 {
		t.Error("the file system is deleted")
	}
	w.expect(0, deployAll+" --skip-final-snapshot")
}
