package grants

import (
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/schema/permissions"
)

// surroundings determines the permissions that a resource needs because of other resources.
type surroundings struct {
	// shifting is the set of stacks that contain a CodeDeploy deployment group, keyed by region and name. Such a group is assumed to shift the
	// traffic of a Lambda alias. The assumption can't be verified, because the state does not store the alias's UpdatePolicy.
	shifting map[[2]string]bool
	// attached is the set of regions that have a Lambda function in a VPC. The key is the region and not the stack, because the VPC is often
	// in another stack.
	attached map[string]bool
}

func surroundingsOf(resources []Resource) surroundings {
	s := surroundings{shifting: map[[2]string]bool{}, attached: map[string]bool{}}
	for _, r := range resources {
		switch {
		case resourcetype.Of(r.Type).Policies.RunsTrafficShifts && r.Properties["ECSServices"] == nil:
			s.shifting[[2]string{r.Region, r.Stack}] = true
		case resourcetype.Of(r.Type).IsFunction && r.Properties["VpcConfig"] != nil:
			s.attached[r.Region] = true
		}
	}
	return s
}

func (s surroundings) needs(r Resource) (needs []permissions.Need) {
	if s.shifting[[2]string{r.Region, r.Stack}] {
		needs = permissions.On(permissions.Shifted, r.Type)
	}
	if s.attached[r.Region] {
		needs = append(needs, permissions.On(permissions.Interfaces, r.Type)...)
	}
	return needs
}
