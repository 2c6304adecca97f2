package template

import (
	"strings"
	"testing"
)

func typed(t *testing.T, parameter string) *Template {
	t.Helper()
	parsed, err := Parse([]byte(`{"Parameters":{"P":` + parameter + `},"Resources":{"Q":{"Type":"AWS::SQS::Queue"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestAnAWSTypeAcceptsOnlyWellFormedValues(t *testing.T) {
	for _, tt := range []struct {
		typ        string
		good, none []string
	}{
		{"AWS::EC2::VPC::Id", []string{"vpc-0123456789abcdef0", "vpc-1a2b3c4d"}, []string{"", "my-vpc", "vpc-12345", "vpc-0123456789ABCDEF0", "subnet-1a2b3c4d", " vpc-1a2b3c4d"}},
		{"AWS::EC2::Subnet::Id", []string{"subnet-1a2b3c4d"}, []string{"subnet", "vpc-1a2b3c4d"}},
		{"AWS::EC2::SecurityGroup::Id", []string{"sg-1a2b3c4d"}, []string{"default"}},
		{"AWS::EC2::Instance::Id", []string{"i-0123456789abcdef0"}, []string{"mi-0123456789abcdef0"}},
		{"AWS::EC2::Image::Id", []string{"ami-0123456789abcdef0"}, []string{"al2023"}},
		{"AWS::EC2::Volume::Id", []string{"vol-0123456789abcdef0"}, []string{"vol-"}},
		{"AWS::EC2::AvailabilityZone::Name", []string{"us-west-2a", "us-west-2-lax-1a", "us-east-1-wl1-bos-wlz-1", "us-gov-west-1a", "eusc-de-east-1b"}, []string{"a", "us-west-2", "ou-abcd-12345678", "use1-az1", "US-WEST-2a"}},
		{"AWS::EC2::KeyPair::KeyName", []string{"k", "my key"}, []string{"", " key", strings.Repeat("k", 256), "schlüssel"}},
		{"AWS::EC2::SecurityGroup::GroupName", []string{"default", "web (old)"}, []string{"", "a?b"}},
		{"AWS::Route53::HostedZone::Id", []string{"Z23YXV4OVPL04A", "/hostedzone/Z23YXV4OVPL04A"}, []string{"example.com", ""}},
		{"AWS::SSM::Parameter::Name", []string{"one", "/a/b.c_d-e", "arn:aws:ssm:eu-west-1:123456789012:parameter/a"}, []string{"", "a b", "a/b", "/a//b"}},
	} {
		plain := typed(t, `{"Type":"`+tt.typ+`"}`)
		list := typed(t, `{"Type":"List<`+tt.typ+`>"}`)
		for _, value := range tt.good {
			if _, diags := plain.BindParameters(map[string]string{"P": value}, nil); len(diags) > 0 {
				t.Errorf("%s %q: unexpected diagnostics: %v", tt.typ, value, diags)
			}
		}
		for _, value := range tt.none {
			_, diags := plain.BindParameters(map[string]string{"P": value}, nil)
			if !diags.HasErrors() || !strings.Contains(diags.Error(), "there can't be such a value") || !strings.Contains(diags.Error(), tt.typ) {
				t.Errorf("%s takes %q: %v", tt.typ, value, diags)
			}
			if _, diags = list.BindParameters(map[string]string{"P": tt.good[0] + "," + value}, nil); !diags.HasErrors() && strings.TrimSpace(value) == value {
				t.Errorf("a list of %s takes %q", tt.typ, value)
			}
		}
	}
}

func TestAHiddenParameterIsNotShown(t *testing.T) {
	for declaration, shown := range map[string]bool{`{"Type":"AWS::EC2::VPC::Id"}`: true, `{"Type":"AWS::EC2::VPC::Id","NoEcho":true}`: false} {
		_, diags := typed(t, declaration).BindParameters(map[string]string{"P": "mine"}, nil)
		if len(diags) != 1 || diags[0].ShowValue != shown || strings.Contains(diags.Error(), "mine") {
			t.Errorf("%s: got %+v, want one diagnostic without the value and with ShowValue %v", declaration, diags, shown)
		}
	}
}

func TestAZoneOfAnotherRegionDoesNotExistHere(t *testing.T) {
	parsed := typed(t, `{"Type":"List<AWS::EC2::AvailabilityZone::Name>"}`)
	if diags := parsed.ZonesElsewhere("eu-west-1", map[string]any{"P": []any{"eu-west-1a", "eu-west-1b"}}); len(diags) > 0 {
		t.Errorf("unexpected diagnostics: %v", diags)
	}
	if diags := parsed.ZonesElsewhere("eu-west-1", map[string]any{"P": []any{"eu-west-1a", "us-east-1b"}}); len(diags) != 1 || !strings.Contains(diags.Error(), "the stack is in eu-west-1") {
		t.Errorf("got %v, want one error that names the stack's region", diags)
	}
}
