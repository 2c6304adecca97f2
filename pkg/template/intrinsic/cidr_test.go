package intrinsic

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// The CIDR block of a new resource is unknown before the deploy, but its size is known.
func TestCidrKnowsTheSizeOfAnUnknownBlock(t *testing.T) {
	source := `{"Parameters":{"Net":{"Type":"String","Default":"10.0.0.0/26"}},"Resources":{
		"Vpc":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":{"Ref":"Net"}}},
		"A":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":{"Fn::Select":[0,{"Fn::Cidr":[{"Fn::GetAtt":["B","CidrBlock"]},1,8]}]}}},
		"B":{"Type":"AWS::EC2::VPC","Properties":{"CidrBlock":{"Fn::Select":[0,{"Fn::Cidr":[{"Fn::GetAtt":["A","CidrBlock"]},1,8]}]}}}}}`
	parsed, err := template.Parse([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	r := NewResolver(&Scope{Template: parsed, Parameters: map[string]any{"Net": "10.0.0.0/26"}, Stated: true})
	cidr := func(of string, count, bits int) map[string]any {
		return map[string]any{"Fn::Cidr": []any{map[string]any{"Fn::GetAtt": []any{of, "CidrBlock"}}, count, bits}}
	}
	for _, tt := range []struct {
		name  string
		value any
		fails string
	}{
		{"an item of another block", map[string]any{"Fn::Select": []any{4, cidr("Vpc", 4, 4)}}, "the index is out of range"},
		{"as many as fit", cidr("Vpc", 4, 4), ""},
		{"one more", cidr("Vpc", 5, 4), "the block has no room for so many networks: 4 fit, 5 are asked for"},
		{"networks that are larger", cidr("Vpc", 1, 8), "the networks would be larger than the block"},
		{"more host bits than IPv4 has", cidr("Vpc", 1, 64), "the number of host bits is out of range"},
		{"blocks that wait for each other", cidr("A", 1, 8), ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			v, err := r.Resolve(tt.value, "P")
			switch {
			case tt.fails == "" && (err != nil || v == nil):
				t.Errorf("got %v, %v", v, err)
			case tt.fails != "" && (err == nil || !strings.Contains(err.Error(), tt.fails)):
				t.Errorf("got %v, want %s", err, tt.fails)
			}
		})
	}
}
