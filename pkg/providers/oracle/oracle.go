// Package oracle checks that Slipway deploys a template as CloudFormation does. It deploys the template to an AWS emulator twice: with the
// emulator's own CloudFormation, and with Slipway. It then reads both stacks through the service APIs, and compares every value of every
// resource. Each difference must be fixed, or explained in differences.json with a link to the documentation that shows which side is
// right. The test that deploys has the build tag "emulators".
package oracle

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

//go:embed templates/*.json
var templates embed.FS

//go:embed differences.json
var differences []byte

// Trial is a test case: a template and an update to that template.
type Trial struct {
	// Name is the file name without ".json".
	Name string `json:"-"`
	// About is a short description of the template.
	About string `json:"about"`
	// Archive is the optional name of a bucket to create before the trial. A Python module is uploaded to the bucket as code.zip.
	Archive  string         `json:"archive"`
	Template map[string]any `json:"template"`
	// Change is a JSON merge patch (RFC 7396) that turns Template into the template of the update.
	Change map[string]any `json:"change"`
}

// Trials returns all trials, sorted by file name.
func Trials() ([]Trial, error) {
	names, err := fs.Glob(templates, "templates/*.json")
	if err != nil {
		return nil, err
	}
	var out []Trial
	for _, name := range names {
		raw, err := templates.ReadFile(name)
		if err != nil {
			return nil, err
		}
		var t Trial
		if err := decode(raw, &t); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		t.Name = strings.TrimSuffix(strings.TrimPrefix(name, "templates/"), ".json")
		out = append(out, t)
	}
	return out, nil
}

// Changed returns the template with Change applied.
func (t Trial) Changed() map[string]any {
	return patched(t.Template, t.Change).(map[string]any)
}

// Types lists the types of both templates, sorted.
func (t Trial) Types() []string {
	seen := map[string]bool{}
	for _, template := range []map[string]any{t.Template, t.Changed()} {
		resources, _ := template["Resources"].(map[string]any)
		for _, r := range resources {
			typeName, _ := r.(map[string]any)["Type"].(string)
			seen[typeName] = true
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// unsupportedByEmulator lists the resource types that Slipway implements itself, but that the CloudFormation of the MiniStack emulator
// rejects ("Unrecognized resource types"). This package can't compare them. The providers' conformance tests cover them instead.
var unsupportedByEmulator = []string{
	"AWS::EC2::EIP", "AWS::EC2::NatGateway", "AWS::EC2::SecurityGroupEgress", "AWS::EC2::SecurityGroupIngress",
	"AWS::EC2::FlowLog", "AWS::IAM::AccessKey", "AWS::IAM::Group", "AWS::WAFv2::WebACLAssociation",
	"AWS::EC2::Instance", "AWS::EC2::NetworkAcl", "AWS::EC2::NetworkAclEntry", "AWS::EC2::Volume",
	"AWS::CloudWatch::AnomalyDetector", "AWS::DAX::Cluster", "AWS::DMS::ReplicationInstance", "AWS::EC2::ClientVpnEndpoint",
	"AWS::EC2::ClientVpnTargetNetworkAssociation", "AWS::EC2::NetworkInterfacePermission", "AWS::EC2::VPNGatewayRoutePropagation",
	"AWS::ElasticLoadBalancingV2::ListenerCertificate", "AWS::Elasticsearch::Domain", "AWS::FSx::FileSystem", "AWS::IAM::UserToGroupAddition",
	"AWS::LakeFormation::Resource", "AWS::Route53::RecordSetGroup",
}

// Explanation documents a known and accepted difference between Slipway's result and CloudFormation's.
type Explanation struct {
	// Type is the resource type, or "" for an output.
	Type string `json:"type"`
	// What identifies the value that differs, such as "Ref", "property Tags", "attribute Arn" or "output Url".
	What string `json:"what"`
	// Trials limits the explanation to the test templates with these names. If it is empty, the explanation applies to all templates.
	Trials []string `json:"trials,omitempty"`
	// Stage limits the explanation to one step of the test, such as the create or the update. If it is empty, the explanation applies to
	// all steps.
	Stage string `json:"stage,omitempty"`
	// Right says which side matches real AWS: "ours" (Slipway), "theirs" (the emulator's CloudFormation) or "both".
	Right   string `json:"right"`
	Because string `json:"because"`
	// Page is the URL of the documentation that supports the explanation.
	Page string `json:"page"`
}

// Explanations returns the accepted differences that differences.json documents.
func Explanations() ([]Explanation, error) {
	var out []Explanation
	if err := decode(differences, &out); err != nil {
		return nil, fmt.Errorf("differences.json: %w", err)
	}
	return out, nil
}

// explains reports whether the explanation applies to a difference.
func (e Explanation) explains(trial string, d Difference) bool {
	return e.Type == d.Type && e.What == d.What && (len(e.Trials) == 0 || slices.Contains(e.Trials, trial)) && (e.Stage == "" || e.Stage == d.Stage)
}

func decode(raw []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	d.DisallowUnknownFields()
	return d.Decode(into)
}

// patched applies a merge patch (RFC 7396, §2).
func patched(v, patch any) any {
	p, ok := patch.(map[string]any)
	if !ok {
		if patch == nil {
			return v
		}
		return patch
	}
	out := map[string]any{}
	if m, ok := v.(map[string]any); ok {
		maps.Copy(out, m)
	}
	for k, e := range p {
		if e == nil {
			delete(out, k)
		} else {
			out[k] = patched(out[k], e)
		}
	}
	return out
}
