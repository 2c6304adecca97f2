//go:build outsidedata

package draft_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/permissions"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// notReady says why the check flags some records of a type.
var notReady = map[string]string{
	"AWS::EC2::KeyPair":      "EC2 replaces the comment of a public key",
	"AWS::GuardDuty::Filter": "AWS returns Gte as GreaterThanOrEqual",
}

// recordedResource is a resource that CloudFormation has created on AWS. It answers reads as Cloud Control does.
type recordedResource struct {
	provider.Provider
	Record, Type, ReadBy, PhysicalID string
	Declared, Live                   map[string]any
	identifier                       string
}

func (r recordedResource) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	if req.PhysicalID != r.identifier {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindNotFound}
	}
	return provider.Snapshot{PhysicalID: r.identifier, Properties: r.Live, Attributes: r.Live}, nil
}

func (r recordedResource) Identifiers(context.Context, string, string, string) ([]string, error) {
	return []string{r.identifier}, nil
}

// complete sets the identifier. It returns false if the record lacks a part of it, or has a placeholder for a declared value.
func (r *recordedResource) complete() bool {
	t, known := schema.Lookup(r.Type)
	if !known || r.ReadBy != "cloud-control" || r.PhysicalID == "" || strings.Contains(strings.ToLower(fmt.Sprint(r.Declared)), "unresolved") {
		return false
	}
	parts := collections.Map(t.PrimaryIdentifier, func(path string) string {
		value, _ := jsonvalue.Field(collections.Merge(r.Declared, r.Live), strings.Split(path, "/")...)
		return physical.Text(value)
	})
	r.identifier = strings.Join(parts, "|")
	return !slices.Contains(parts, "")
}

func TestTheCheckAcceptsRecordedResources(t *testing.T) {
	counts := map[string]int{}
	for line := range bytes.Lines(outsidedata.LiveModels(t)) {
		var r recordedResource
		if err := format.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		if _, hasSDKProvider := permissions.Direct(r.Type, nil); hasSDKProvider || !r.complete() {
			continue
		}
		w := newWorld(t)
		w.engine.Providers = &provider.Registry{Fallback: r}
		w.engine.Lookups.Inventory = r
		w.cfn.Add("App", w.encode(map[string]any{"Resources": map[string]any{"X": map[string]any{"Type": r.Type, "Properties": r.Declared}}}), ids{"X": r.PhysicalID})
		got := w.checkMigration(request.Stack{StackRef: addrs.StackRef{Account: account, Region: "us-east-1", Name: "App"}})
		counts[got.Verdict]++
		counts["all"]++
		for _, f := range got.Findings {
			if f.Kind == tasks.FoundNote && f.Path == "" {
				t.Logf("%s: the Ref is %v, and the physical ID %v", r.Type, f.Slipway, f.Actual)
			} else if f.Kind != tasks.FoundNote && got.Verdict != tasks.VerdictReady && notReady[r.Type] == "" {
				t.Errorf("%s: %s %s: %v, and on AWS %v", r.Type, f.Path, f.Summary, f.Slipway, f.Actual)
			}
		}
	}
	t.Log(counts)
	if counts[tasks.VerdictReady]*100 <= counts["all"]*98 {
		t.Error("want 98 % to be ready")
	}
}
