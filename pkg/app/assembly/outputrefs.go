package assembly

import (
	"cmp"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// This file finds the stacks whose outputs a template reads, without evaluating the template.

// roleAccount finds the account in a role's ARN, also if the CDK has joined the ARN with the partition.
var roleAccount = lazy.Regexp(`:iam::(\d{12}):role/`)

// OutputSources returns the stacks that a JSON template names in Fn::GetStackOutput. It leaves out a reference whose role has a computed account.
func OutputSources(template []byte, reader addrs.StackRef) (sources []addrs.StackRef) {
	type reference struct {
		StackName string
		Region    any
		RoleArn   json.RawMessage
	}
	for _, r := range jsonvalue.ValuesOf[reference](template, "Fn::GetStackOutput") {
		region, _ := r.Region.(string)
		source := addrs.StackRef{Account: reader.Account, Region: cmp.Or(region, reader.Region), Name: r.StackName}
		if r.RoleArn != nil {
			m := roleAccount().FindSubmatch(r.RoleArn)
			if m == nil {
				continue
			}
			source.Account = string(m[1])
		}
		sources = append(sources, source)
	}
	return sources
}
