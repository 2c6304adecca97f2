package grants

import (
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema/permissions"
)

// relatedResources holds facts about other deployed resources that affect which permissions a resource needs. For example, a Lambda alias
// needs more permissions if its stack uses CodeDeploy.
type relatedResources struct {
	// codeDeployStacks is the set of stacks that contain a CodeDeploy deployment group, keyed by region and stack name. The Lambda aliases in
	// such a stack are assumed to shift their traffic through CodeDeploy. Only an alias's UpdatePolicy would confirm that, and the stack's
	// state does not store it.
	codeDeployStacks map[[2]string]bool
	// vpcLambdaRegions is the set of regions that have a Lambda function in a VPC. The key is the region and not the stack, because the VPC is often
	// in another stack.
	vpcLambdaRegions map[string]bool
}

func relatedResourcesOf(resources []Resource) relatedResources {
	s := relatedResources{codeDeployStacks: map[[2]string]bool{}, vpcLambdaRegions: map[string]bool{}}
	for _, r := range resources {
		switch {
		case resourcetype.Of(r.Type).Policies.RunsTrafficShifts && r.Properties["ECSServices"] == nil:
			s.codeDeployStacks[[2]string{r.Region, r.Stack}] = true
		case resourcetype.Of(r.Type).IsFunction && r.Properties["VpcConfig"] != nil:
			s.vpcLambdaRegions[r.Region] = true
		}
	}
	return s
}

func (s relatedResources) needs(r Resource) (needs []permissions.Need) {
	if s.codeDeployStacks[[2]string{r.Region, r.Stack}] {
		needs = permissions.On(permissions.Shifted, r.Type)
	}
	if s.vpcLambdaRegions[r.Region] {
		needs = append(needs, permissions.On(permissions.Interfaces, r.Type)...)
	}
	return needs
}
