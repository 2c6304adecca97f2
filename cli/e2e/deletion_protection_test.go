package e2e

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

const (
	tableType   = "AWS::DynamoDB::Table"
	plainQueue  = `"Queue": {"Type": "AWS::SQS::Queue"}`
	innerStack  = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/inner.json"}}`
	destroyBoth = "destroy Api Data --yes --delete-retained=false"
)

// protectedTable returns a table that has deletion protection, and is not retained.
func protectedTable(name string) string {
	return strings.ReplaceAll(guardedTable(name), `"Retain"`, `"Delete"`)
}

func unprotectedTable(name string) string {
	return strings.Replace(protectedTable(name), "true", "false", 1)
}

// setByHand changes a property of a resource without a deploy.
func (w groupWorld) setByHand(typeName, id, property string, was, is any) {
	w.Helper()
	p, _, err := w.plane.Engine.Providers.For(typeName, "", nil)
	if err != nil {
		w.Fatal(err)
	}
	if _, err := p.Update(w.Context(), provider.Request{
		Account: sandbox.DefaultAccount, Region: localRegion, Type: typeName, PhysicalID: id, Token: "by-hand-" + id,
		Previous: map[string]any{property: was}, Properties: map[string]any{property: is},
	}); err != nil {
		w.Fatal(err)
	}
}

// readWatch records the types of the resources that are read, and lets the first reads fail.
type readWatch struct {
	mu       sync.Mutex
	types    []string
	failures []error
}

type watchedProvider struct {
	provider.Provider
	watch *readWatch
}

func (p watchedProvider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	if err := p.watch.record(req.Type); err != nil {
		return provider.Snapshot{}, err
	}
	return p.Provider.Read(ctx, req)
}

func (r *readWatch) record(typeName string) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.types = append(r.types, typeName)
	if len(r.failures) > 0 {
		err, r.failures = r.failures[0], r.failures[1:]
	}
	return err
}

// reset forgets the reads so far, and returns their types.
func (r *readWatch) reset(failures ...error) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	types := slices.Compact(slices.Sorted(slices.Values(r.types)))
	r.types = nil
	r.failures = failures
	return types
}

func deniedReads(action string) []error {
	return slices.Repeat([]error{&provider.Error{Kind: provider.KindAccessDenied, Message: "not authorized to perform " + action}}, 10)
}

func TestADestroyDeletesNothingIfAResourceIsProtected(t *testing.T) {
	for name, c := range map[string]struct {
		data, inner string
		byHand      bool
		says        []string
	}{
		"in the stack that is destroyed last": {data: protectedTable("orders"), says: []string{"delete of orders", "RemovalPolicy.RETAIN"}},
		"in a nested stack":                   {data: innerStack, inner: protectedTable("orders"), says: []string{"delete of orders"}},
		"in a stack and in its nested stack": {
			data: innerStack + "," + protectedTable("outer"), inner: protectedTable("inner"), says: []string{"delete of outer", "delete of inner"},
		},
		"turned on by hand": {data: unprotectedTable("orders"), byHand: true, says: []string{"delete of orders"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.write("inner.json", templateWith(c.inner))
			w.synth("Data", templateWith(c.data, plainQueue), "Api<Data", oneQueue)
			w.expect(0, "deploy --all --yes")
			if c.byHand {
				w.setByHand(tableType, "orders", "DeletionProtectionEnabled", false, true)
			}
			before := w.live()
			for _, flags := range []string{"", " --remove-protection", " --dry-run"} {
				w.expect(1, destroyBoth+flags, append(c.says, "Table (AWS::DynamoDB::Table) has deletion protection")...)
				w.wantLive(before...)
			}
		})
	}
}

func TestADestroyGoesOnIfItDeletesNoProtectedResource(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", templateWith(guardedTable("kept"), plainQueue), "Api", templateWith(protectedTable("orders")))
	w.expect(0, "deploy --all --yes")
	w.setByHand(tableType, "orders", "DeletionProtectionEnabled", true, false)
	w.expect(1, "destroy Api Data --yes", "delete of kept", "pass --delete-retained=false", "!delete of orders")
	w.expect(0, destroyBoth, "!deletion protection")
	w.wantLive("kept")
}

func TestAPruneIsRefusedBeforeAnyChangeIfAResourceIsProtected(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Data", templateWith(protectedTable("orders"), plainQueue))
	w.expect(0, deployShop)
	before := w.live()
	w.synth("Api", templateWith(plainQueue, `"Topic": {"Type": "AWS::SNS::Topic"}`))
	w.expect(1, pruneShop, "has deletion protection")
	w.wantLive(before...)
}

func TestADeployThatRemovesAProtectedNestedStackOnlyWarns(t *testing.T) {
	w := newGroupWorld(t)
	w.write("inner.json", templateWith(protectedTable("orders")))
	w.synth("Data", templateWith(innerStack, plainQueue))
	w.expect(0, "deploy --yes")
	w.synth("Data", oneQueue)
	w.expect(0, "deploy --dry-run", "Warning: Table (AWS::DynamoDB::Table) has deletion protection")
}

func TestADestroyReadsOnlyWhatCanBeProtected(t *testing.T) {
	w := newGroupWorld(t)
	const parameter = `"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "a"}}`
	w.synth("Data", templateWith(unprotectedTable("orders"), plainQueue), "Api", templateWith(guardedTable("kept"), plainQueue, parameter))
	w.expect(0, "deploy --all --yes")
	w.reads.reset()
	w.expect(0, "destroy Api --yes --delete-retained=false")
	if types := w.reads.reset(); len(types) > 0 {
		t.Errorf("the destroy has read %q, want no read", types)
	}
	w.expect(0, "destroy Data --yes")
	if n := len(w.reads.types); n != 2 {
		t.Errorf("the destroy has made %d reads, want one for the plan and one under the lock", n)
	}
	if types := w.reads.reset(); !slices.Equal(types, []string{tableType}) {
		t.Errorf("the destroy has read %q, want only the table", types)
	}
}

func TestAFailedReadOfTheProtectionOnlyWarns(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Data", templateWith(unprotectedTable("orders")), "Api", templateWith(protectedTable("guarded")))
	w.expect(0, "deploy --all --yes")
	w.reads.reset(deniedReads("dynamodb:DescribeTable")...)
	w.expect(0, "destroy Api --dry-run", "Table was deployed with deletion protection", "dynamodb:DescribeTable")
	w.expect(0, "destroy Data --yes", "it is not known whether Table has deletion protection", "dynamodb:DescribeTable", "Allow that read")
	w.wantLive("guarded")

	w.reads.reset(&provider.Error{Kind: provider.KindThrottled})
	w.expect(1, "destroy Api --dry-run", "has deletion protection", "!not known")
}
