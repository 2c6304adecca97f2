package command

import "github.com/slipway-cdk/slipway/pkg/plan/allowchange"

const allowChangeForm = "A value has the form [CHECKS=]RESOURCE[#PROPERTY], such as destructive=AWS::ApiGateway::Deployment or Shop/Handler#Code."

// checkAllowChange returns an error if a value of --allow-change is not valid.
func checkAllowChange(values []string) error {
	if _, err := allowchange.Parse(values); err != nil {
		return usage("--allow-change: "+err.Error(), allowChangeForm)
	}
	return nil
}
