package template

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// awsValue describes the format of the values of an AWS-specific parameter type, such as AWS::EC2::VPC::Id. CloudFormation checks that such
// a value exists in the account. A value in the wrong format can't exist in any account, so it can be rejected without a lookup.
type awsValue struct {
	pattern     func() *regexp.Regexp
	description string
}

// resourceID returns the format of an EC2 resource ID with the given prefix, such as "vpc". The prefix is followed by 8 hexadecimal digits,
// or by 17 in IDs issued since 2016 (https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/resource-ids.html).
func resourceID(prefix, what string) awsValue {
	return awsValue{lazy.Regexp(`^` + prefix + `-([0-9a-f]{8}|[0-9a-f]{17})$`), "the id of " + what + ": " + prefix + "- and 8 or 17 hexadecimal digits"}
}

// awsValues has the format of the values of each AWS-specific parameter type
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-supplied-parameter-types.html).
var awsValues = map[string]awsValue{
	"AWS::EC2::Image::Id":         resourceID("ami", "an image"),
	"AWS::EC2::Instance::Id":      resourceID("i", "an instance"),
	"AWS::EC2::SecurityGroup::Id": resourceID("sg", "a security group"),
	"AWS::EC2::Subnet::Id":        resourceID("subnet", "a subnet"),
	"AWS::EC2::VPC::Id":           resourceID("vpc", "a VPC"),
	"AWS::EC2::Volume::Id":        resourceID("vol", "a volume"),
	zoneName: {
		lazy.Regexp(`^[a-z]{2,4}(-[a-z]+)+-[0-9]{1,2}([a-z]|(-[a-z0-9]+)+-[0-9]{1,2}[a-z]?)$`), "the name of an availability zone, such as us-west-2a",
	},
	"AWS::EC2::KeyPair::KeyName": {
		lazy.Regexp(`^[!-~]([ -~]{0,253}[!-~])?$`), "the name of a key pair: up to 255 ASCII characters, with no space around them",
	},
	"AWS::EC2::SecurityGroup::GroupName": {
		lazy.Regexp(`^[a-zA-Z0-9 ._\-:/()#,@\[\]+=&;{}!$*]{1,255}$`), "the name of a security group: up to 255 letters, digits, spaces and ._-:/()#,@[]+=&;{}!$*",
	},
	"AWS::Route53::HostedZone::Id": {
		lazy.Regexp(`^(/hostedzone/)?[A-Z0-9]{1,32}$`), "the id of a hosted zone, such as Z23YXV4OVPL04A",
	},
	"AWS::SSM::Parameter::Name": {
		lazy.Regexp(`^([a-zA-Z0-9_.-]+|(/[a-zA-Z0-9_.-]+)+|arn:[^:]+:ssm:[^:]+:[0-9]{12}:parameter/.+)$`), "the name of an SSM parameter: letters, digits and _.-, and a slash before each part where there are several",
	},
}

// checkFormat returns a diagnostic and true if text does not have the format of the parameter's AWS-specific type.
func (p *Parameter) checkFormat(text string) (diag.Diagnostic, bool) {
	v, special := awsValues[itemType(p.Type)]
	if !special || v.pattern().MatchString(text) {
		return diag.Diagnostic{}, false
	}
	return p.impossibleValue("it is not " + v.description), true
}

// impossibleValue returns the diagnostic for a value that can't identify an existing resource.
func (p *Parameter) impossibleValue(why string) diag.Diagnostic {
	d := p.problem("invalid_parameter", "there can't be such a value", "the type is "+p.Type+", and "+why,
		"Supply one that exists in the stack's account and region.")
	d.ShowValue = !p.NoEcho
	return d
}

// ZonesElsewhere returns a diagnostic for each template parameter whose value is an Availability Zone outside the stack's region. Pass the
// result of BindParameters as values.
func (t *Template) ZonesElsewhere(region string, values map[string]any) diag.Diagnostics {
	var ds diag.Diagnostics
	for _, name := range slices.Sorted(maps.Keys(t.Parameters)) {
		p := t.Parameters[name]
		if itemType(p.Type) != zoneName {
			continue
		}
		items, isList := values[name].([]any)
		if !isList {
			items = []any{values[name]}
		}
		for _, item := range items {
			if zone, ok := item.(string); ok && !strings.HasPrefix(zone, region) {
				ds = append(ds, p.impossibleValue("the stack is in "+region))
			}
		}
	}
	return ds
}

const zoneName = "AWS::EC2::AvailabilityZone::Name"

// itemType returns T for List<T>, and any other type unchanged.
func itemType(typ string) string { return strings.TrimSuffix(strings.TrimPrefix(typ, "List<"), ">") }
