//go:build outsidedata

package intrinsic

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// refIsNotThePhysicalID lists the types whose documented Ref value differs from the physical ID in the recorded test data. For these types,
// Slipway follows CloudFormation's template reference. The recordings don't show what Ref really returned, and changing Slipway's value
// would change stacks that are already deployed. Where Ref was measured, physical.RecordRef gives new resources that value.
var refIsNotThePhysicalID = []string{
	"AWS::Backup::BackupSelection",
	"AWS::Cognito::UserPoolRiskConfigurationAttachment",
	"AWS::Cognito::UserPoolUICustomizationAttachment",
	"AWS::EC2::SecurityGroup", // if the group has no VpcId, its physical ID is its name, but Slipway's Ref returns the group ID
	"AWS::EC2::TransitGatewayRouteTablePropagation",
	"AWS::EKS::AccessEntry",
	"AWS::ElasticLoadBalancingV2::TrustStoreRevocation",
	"AWS::IAM::RolePolicy",
	"AWS::IAM::UserPolicy",
	"AWS::OpenSearchServerless::AccessPolicy",
	"AWS::OpenSearchServerless::SecurityPolicy",
}

// identifierOfModel builds Cloud Control's identifier from a resource's properties, such as "a|b" for an identifier of two properties. It
// returns "" if one of those properties is missing.
func identifierOfModel(t *schema.Type, model map[string]any) string {
	var parts []string
	for _, path := range t.PrimaryIdentifier {
		value, _ := jsonvalue.At(model, strings.Split(path, "/"))
		part, ok := jsonvalue.FormatScalar(value)
		if !ok {
			return ""
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "|")
}

func TestRefIsThePhysicalIDThatWasRecordedOnAWS(t *testing.T) {
	data, err := os.ReadFile(filepath.Join(outsidedata.Corpus(t), "live-models", "records.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	compared := map[string]bool{}
	differing := map[string]bool{}
	for line := range bytes.Lines(data) {
		var record struct {
			Type       string         `json:"type"`
			PhysicalID string         `json:"physicalId"`
			Declared   map[string]any `json:"declared"`
			Live       map[string]any `json:"live"`
		}
		if err := format.Unmarshal(line, &record); err != nil {
			t.Fatal(err)
		}
		typ, known := schema.Lookup(record.Type)
		if !known {
			t.Fatalf("the index lacks %s", record.Type)
		}
		id := identifierOfModel(typ, collections.Merge(record.Declared, record.Live))
		if id == "" {
			continue
		}
		compared[record.Type] = true
		attributes := maps.Clone(record.Live)
		maps.DeleteFunc(attributes, func(name string, _ any) bool { return !typ.IsAttribute(name) })
		got, _ := Ref(nil, Resource{Type: record.Type, PhysicalID: id, Properties: record.Declared, Attributes: attributes, Observed: record.Live})
		if got != record.PhysicalID {
			differing[record.Type] = true
			t.Logf("%s: Ref is %v, and the physical ID is %s", record.Type, got, record.PhysicalID)
		}
	}
	t.Logf("%d of %d types agree", len(compared)-len(differing), len(compared))
	if got := slices.Sorted(maps.Keys(differing)); !slices.Equal(got, refIsNotThePhysicalID) {
		t.Errorf("Ref differs for %v, want %v", got, refIsNotThePhysicalID)
	}
}
