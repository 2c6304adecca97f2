package drift

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// tagForms has a type for each form of tags. In the properties, LIST or MAP stands for the tags.
var tagForms = map[string]string{
	"AWS::SQS::Queue":                    `{"Tags":LIST}`,
	"AWS::SSM::Parameter":                `{"Tags":MAP}`,
	"AWS::EFS::FileSystem":               `{"FileSystemTags":LIST}`,
	"AWS::Cognito::UserPool":             `{"UserPoolTags":MAP}`,
	"AWS::AutoScaling::AutoScalingGroup": `{"Tags":PROPAGATED}`,
	"AWS::CloudFront::AnycastIpList":     `{"Tags":{"Items":LIST}}`,
	"AWS::DynamoDB::GlobalTable":         `{"Replicas":[{"Region":"us-east-1","Tags":LIST}]}`,
	"AWS::EC2::CapacityReservation":      `{"TagSpecifications":[{"ResourceType":"capacity-reservation","Tags":LIST}]}`,
}

// taggedModel returns properties with some tags, each given as key=value.
func taggedModel(t *testing.T, form string, tags ...string) (model map[string]any) {
	t.Helper()
	var items, fields []string
	for _, tag := range slices.Sorted(slices.Values(tags)) {
		key, value, _ := strings.Cut(tag, "=")
		items = append(items, `{"Key":"`+key+`","Value":"`+value+`"}`)
		fields = append(fields, `"`+key+`":"`+value+`"`)
	}

	list := "[" + strings.Join(items, ",") + "]"
	propagated := strings.ReplaceAll(list, "}", `,"PropagateAtLaunch":true}`)
	body := strings.NewReplacer("LIST", list, "PROPAGATED", propagated, "MAP", "{"+strings.Join(fields, ",")+"}").Replace(form)
	if err := json.Unmarshal([]byte(body), &model); err != nil {
		t.Fatal(err)
	}
	return model
}

func ignoringSubject(typeName string, declared, baseline map[string]any, patterns ...string) Subject {
	r := &state.Resource{ResourceType: typeName, Properties: declared, ObservedProperties: baseline}
	AfterCreate(r, nil)
	return Subject{Resource: r, IgnoredTags: patterns}
}

func TestIgnoredTagsInEveryForm(t *testing.T) {
	for typeName, form := range tagForms {
		t.Run(typeName, func(t *testing.T) {
			model := func(tags ...string) map[string]any { return taggedModel(t, form, tags...) }
			s := ignoringSubject(typeName, model("scan:own=a"), model("scan:own=a", "scan:at=1", "scan:gone=1"), "scan:*")

			scanned := model("scan:own=a", "scan:at=2", "scan:new=2")
			if found, _ := s.Compare(scanned); len(found) > 0 {
				t.Errorf("ignored tags are drift: %+v", found)
			}
			if got, want := s.SkippedTags(scanned), []string{"scan:at", "scan:gone", "scan:new"}; !slices.Equal(got, want) {
				t.Errorf("skipped %q, want %q", got, want)
			}
			if found, _ := s.Compare(model("scan:own=b", "scan:at=1", "scan:gone=1")); len(found) == 0 {
				t.Error("a declared tag is ignored")
			}

			edited := model("scan:own=b", "by=hand", "scan:at=2", "scan:new=2")
			found, _ := s.Compare(edited)
			if got := s.Revert(edited, Properties(found)).Desired; text(got) != text(scanned) {
				t.Errorf("the revert sends %s, want %s", text(got), text(scanned))
			}

			want := model("scan:own=b", "by=hand", "scan:at=1", "scan:gone=1")
			if got := s.Accepted(edited, Properties(found)).ObservedProperties; text(got) != text(want) {
				t.Errorf("the accepted baseline is %s, want %s", text(got), text(want))
			}
		})
	}
}

func TestIgnoredTagsMayBeTheOnlyOnes(t *testing.T) {
	for typeName, form := range tagForms {
		t.Run(typeName, func(t *testing.T) {
			untagged := map[string]any{}
			if typeName == "AWS::DynamoDB::GlobalTable" {
				untagged = taggedModel(t, `{"Replicas":[{"Region":"us-east-1"}]}`)
			}
			scanned := taggedModel(t, form, "LastScanned=1")

			if found, _ := ignoringSubject(typeName, untagged, untagged, "LastScanned").Compare(scanned); len(found) > 0 {
				t.Errorf("the first tag is drift: %+v", found)
			}
			if found, _ := ignoringSubject(typeName, untagged, scanned, "LastScanned").Compare(untagged); len(found) > 0 {
				t.Errorf("the removal of the last tag is drift: %+v", found)
			}
		})
	}
}

func TestTagsThatSelectOtherResourcesAreNotIgnored(t *testing.T) {
	const form = `{"ResourceTags":LIST}`
	s := ignoringSubject("AWS::FMS::Policy", taggedModel(t, form, "a=1"), taggedModel(t, form, "a=1"), "*")
	if found, _ := s.Compare(taggedModel(t, form, "a=1", "b=2")); len(found) == 0 {
		t.Error("the list hides a change of the policy's scope")
	}
}
