package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// This file puts restored tables and databases in the place of the old ones.

// streamingTable returns a table with a stream. more has further properties, each with a comma after it.
func streamingTable(policy, more string) string {
	return `"Orders": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "` + policy + `", "UpdateReplacePolicy": "` + policy + `",
		"Properties": {` + more + `"StreamSpecification": {"StreamViewType": "NEW_IMAGE"}, ` + keyedByID + `}}`
}

const streamOfOrders = `{"Fn::GetAtt": ["Orders", "StreamArn"]}`

func parameterWithValue(value string) string {
	return `"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + value + `}}`
}

func (w groupWorld) restoreByHand(logicalID, name string) {
	w.Helper()
	if err := w.deployed(logicalID).RestoreByHand(w.Context(), w.plane, name); err != nil {
		w.Fatal(err)
	}
}

// wantRestored checks that the stack has the restored resource as Orders, that the reader has its attribute, and that nothing is left to do.
func (w groupWorld) wantRestored(name, attribute string) {
	w.Helper()
	restored := w.deployed("Orders")
	if restored.PhysicalID != name {
		w.Errorf("the stack has %s, want %s", restored.PhysicalID, name)
	}
	if got, want := w.deployed("Reader").Properties["Value"], restored.Attributes[attribute]; got != want {
		w.Errorf("the reader has %v, want %v", got, want)
	}
	w.expect(0, "diff --all --fail")
}

func TestADeletedTableIsRestoredWithoutItsStream(t *testing.T) {
	for _, nested := range []bool{false, true} {
		t.Run(fmt.Sprint("nested=", nested), func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthIn(nested, streamingTable("Retain", ""), parameterWithValue(streamOfOrders))
			w.expect(0, deployAll)
			name := w.deployed("Orders").PhysicalID
			w.deleteByHand("Reader") // The sandbox does not delete a table that is in use.
			w.deleteByHand("Orders")

			u := w.user(deployAll)
			u.Acts["Restore Orders from a backup"] = func() { w.restoreByHand("Orders", name) }
			w.follow(u, w.onApp("drift --fail"), "Restore Orders from a backup")

			w.wantRestored(name, "StreamArn")
		})
	}
}

func TestTheNameOfARestoredTableLeadsToItsImport(t *testing.T) {
	for _, c := range []struct {
		policy, flags string
		nested        bool
	}{{"Retain", "", false}, {"Retain", " --import-existing-resources", true}, {"Delete", " --force-stateful-recreation", false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthIn(c.nested, streamingTable(c.policy, ""), parameterWithValue(streamOfOrders))
			w.expect(0, deployAll)
			old := w.deployed("Orders").PhysicalID
			w.restoreByHand("Orders", "restored")
			w.synthIn(c.nested, streamingTable(c.policy, `"TableName": "restored",`), parameterWithValue(streamOfOrders))

			u := w.user(deployAll + c.flags + " --allow-change stateful=**/Reader")
			u.Stores = nil // The old table is meant to leave the stack.
			w.getOut(u, "the name restored is taken")

			w.wantRestored("restored", "StreamArn")
			live, err := w.plane.Sandbox().List(t.Context(), sandbox.Filter{})
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(fmt.Sprint(live), old) {
				t.Errorf("the old table %s is gone", old)
			}
		})
	}
}

func TestAnAppReturnsToItsRetainedTable(t *testing.T) {
	w := newGroupWorld(t)
	w.synthIn(false, streamingTable("Retain", ""), parameterWithValue(streamOfOrders))
	w.expect(0, deployAll)
	original := w.deployed("Orders").PhysicalID
	w.synthIn(false, streamingTable("Retain", `"TableName": "mistake",`), parameterWithValue(streamOfOrders))
	w.expect(0, deployAll+anyLoss)

	w.synthIn(false, streamingTable("Retain", ""), parameterWithValue(streamOfOrders))
	w.expect(0, "state rm Shop Orders --yes")
	w.expect(0, "import Shop --yes --resource Orders="+original)
	w.expect(0, deployAll+anyLoss)

	w.wantRestored(original, "StreamArn")
}

func ordersDatabase(more string) string {
	return `"Orders": {"Type": "AWS::RDS::DBInstance", "Properties": {` + more + `"Engine": "postgres", "DBInstanceClass": "db.t4g.micro", "AllocatedStorage": "20"}}`
}

// synthExporting makes the app a stack that exports an attribute of Orders, and one that reads it.
func (w groupWorld) synthExporting(orders, attribute string) {
	w.synth("Data", `{"Resources": {`+orders+`}, "Outputs": {"It": {"Value": {"Fn::GetAtt": ["Orders", "`+attribute+`"]}, "Export": {"Name": "orders"}}}}`,
		"Shop<Data", resourcesOf(parameterWithValue(`{"Fn::ImportValue": "orders"}`)))
}

func TestAnotherStackSwitchesToARestoredResource(t *testing.T) {
	for attribute, orders := range map[string]string{"StreamArn": streamingTable("Retain", ""), "DbiResourceId": ordersDatabase("")} {
		t.Run(attribute, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthExporting(orders, attribute)
			w.expect(0, deployAll)
			w.restoreByHand("Orders", "restored")

			w.expect(0, "state rm Data Orders --yes")
			w.expect(0, "import Data --resource Orders=restored --yes")
			w.expect(0, deployAll+anyLoss)

			w.wantRestored("restored", attribute)
		})
	}
}

func TestAPlanDoesNotCallADatabaseFromASnapshotEmpty(t *testing.T) {
	w := newGroupWorld(t)
	w.synthExporting(ordersDatabase(""), "Endpoint.Address")
	w.expect(0, deployAll)
	w.synthExporting(ordersDatabase(`"DBSnapshotIdentifier": "monday",`), "Endpoint.Address")

	w.expect(0, "diff --all", "that is restored from monday", "switches to the restored resource Data/Orders", "!new, empty")
	w.expect(1, "diff --all --fail-on stateful")
}
