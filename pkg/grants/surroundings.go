package grants

import "github.com/slipway-cdk/slipway/pkg/schema/permissions"

// surroundings tell what a resource needs because of others.
type surroundings struct {
	// shifting are the stacks, by region and name, with a deployment group that may be an alias's. A record does not have the
	// UpdatePolicy, which names the group.
	shifting map[[2]string]bool
	// attached are the regions with a function in a VPC. Its network is often another stack's.
	attached map[string]bool
}

func surroundingsOf(resources []Resource) surroundings {
	s := surroundings{shifting: map[[2]string]bool{}, attached: map[string]bool{}}
	for _, r := range resources {
		switch {
		case r.Type == "AWS::CodeDeploy::DeploymentGroup" && r.Properties["ECSServices"] == nil:
			s.shifting[[2]string{r.Region, r.Stack}] = true
		case r.Type == "AWS::Lambda::Function" && r.Properties["VpcConfig"] != nil:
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
