package slow

import (
	"path"
	"strings"
)

// The types of the resources that AWS goes on deploying after it has accepted a call.
const (
	Service      = "AWS::ECS::Service"
	Distribution = "AWS::CloudFront::Distribution"
	Function     = "AWS::Lambda::Function"
	Mapping      = "AWS::Lambda::EventSourceMapping"
)

// Rollout is a resource that is still deploying.
type Rollout struct {
	// Type is the resource's type, and ID is how its own API names it.
	Type, ID string
	// Address is the text with which other resources refer to it.
	Address string
	// New is true if no version of the resource has been deployed yet.
	New bool
}

// Deploying returns the resources that are still deploying. A service that is being deleted is not one of them.
func (a *Account) Deploying() (all []Rollout) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.clock.Now()
	for name, s := range a.containers.services {
		a.containers.advance(s, now)
		if n := len(s.deployments); n > 0 && s.drained.IsZero() && s.deployments[n-1].state == inProgress {
			all = append(all, Rollout{Service, name, name, s.deployments[0].state != completed})
		}
	}
	for id, versions := range a.distributions {
		if now.Before(versions[len(versions)-1].deployed) {
			all = append(all, Rollout{Distribution, id, versions[0].domain, now.Before(versions[0].deployed)})
		}
	}
	for name, f := range a.functions {
		if now.Before(f.ready) {
			all = append(all, Rollout{Function, name, name, true})
		}
	}
	for id, m := range a.mappings {
		if now.Before(m.ready) {
			all = append(all, Rollout{Mapping, id, id, m.state == creating})
		}
	}
	return all
}

// Subject returns the type and ID of the service, distribution, function or mapping that a call works on. removes is true if the call
// takes it out of use.
func (c Call) Subject() (typeName, id string, removes bool) {
	if c.Service == "ecs" && strings.HasSuffix(c.Operation, "Service") {
		return Service, path.Base(c.Field("service")), c.Operation == "DeleteService"
	}
	if method, id := distributionCall(c); method != "" {
		return Distribution, id, method == "DELETE" || (method == "PUT" && !configuration{text: string(c.Body)}.enabled())
	}
	if method, name, part := c.Function(); method != "" {
		return Function, name, method == "DELETE" && part == ""
	}
	if method, id := mappingCall(c); method != "" {
		return Mapping, id, method == "DELETE"
	}
	return "", "", false
}
