package scheduler

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// volatile lists the attributes that other resources change: by the type that has them, and by the type that changes them.
// CloudFormation reads an attribute when a template uses it, so it sees those changes.
var volatile = map[string]map[string][]string{
	"AWS::EC2::VPC": {"AWS::EC2::VPCCidrBlock": {"CidrBlockAssociations", "Ipv6CidrBlocks"}},
	"AWS::EC2::Subnet": {
		"AWS::EC2::SubnetCidrBlock":             {"Ipv6CidrBlocks"},
		"AWS::EC2::SubnetNetworkAclAssociation": {"NetworkAclAssociationId"},
	},
	"AWS::EC2::Instance": {"AWS::EC2::EIP": {"PublicDnsName", "PublicIp"}, "AWS::EC2::EIPAssociation": {"PublicDnsName", "PublicIp"}},
	"AWS::ElasticLoadBalancingV2::TargetGroup": {
		"AWS::ElasticLoadBalancingV2::Listener":     {"LoadBalancerArns"},
		"AWS::ElasticLoadBalancingV2::ListenerRule": {"LoadBalancerArns"},
	},
}

// refreshAttributes reads the attributes again that some finished operations have changed, if the template uses them.
func (s *StackTurn) refreshAttributes(ctx context.Context, finished []runlog.Op) error {
	stale := map[string][]string{}
	for _, op := range finished {
		if !changed(op) {
			continue
		}
		for _, id := range s.File.Dependencies[op.LogicalID] {
			if r := s.ledger.Record.Resources[id]; r != nil {
				for _, name := range volatile[r.ResourceType][op.Type] {
					if slices.Contains(s.File.Attributes[id], name) {
						stale[id] = append(stale[id], name)
					}
				}
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(stale)) {
		if err := s.refresh(ctx, id, stale[id]); err != nil {
			return err
		}
	}
	return nil
}

// refresh puts the live values of some attributes into the state. A resource that can't be read keeps the values that it has.
func (s *StackTurn) refresh(ctx context.Context, id string, attributes []string) error {
	r := *s.ledger.Record.Resources[id]
	found, err := s.Writer.Live.Read(ctx, s.Header.Stack, &r, provider.Request{WantAttributes: attributes})
	if provider.Retryable(err) {
		return fmt.Errorf("reading the attributes of %s: %w", id, err)
	}
	now := maps.Clone(r.Attributes)
	for _, name := range attributes {
		if value := found.Attributes[name]; value != nil {
			if now == nil {
				now = map[string]any{}
			}
			now[name] = value
		}
	}
	if !reflect.DeepEqual(now, r.Attributes) {
		r.Attributes = now
		s.ledger.Record.Resources[id], s.ledger.Changed = &r, true
		s.readable, s.resolves = nil, nil
	}
	return nil
}
