//go:build outsidedata

package conformance

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// liveModel has a resource's template, and what AWS has returned for the resource.
type liveModel struct {
	Record, Type   string
	Declared, Live map[string]any
}

func liveModels(t *testing.T) (all []liveModel) {
	for line := range bytes.Lines(outsidedata.LiveModels(t)) {
		var r liveModel
		if err := format.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// from returns the update to the record's template from one that had written out the live value of a property.
func (r liveModel) from(name string) provider.Request {
	return provider.Request{Type: r.Type, Previous: collections.Merge(r.Declared, map[string]any{name: r.Live[name]}), Properties: r.Declared}
}

// properties returns the live properties that a template may set, without those whose declared value the record has not resolved.
func (r liveModel) properties() []string {
	t := provider.Request{Type: r.Type}.Schema()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Live)), func(name string) bool {
		unresolved := strings.Contains(strings.ToLower(fmt.Sprint(r.Declared[name])), "unresolved")
		return t.Properties[name] == nil || t.IsReadOnly([]string{name}) || unresolved
	})
}

// reallyDifferent lists the properties in which some records have more than a default or another spelling of the declared value.
var reallyDifferent = []string{
	// Somebody has changed these after the deploy.
	"AWS::ApiGateway::Method Integration", "AWS::CloudFront::Distribution DistributionConfig", "AWS::Events::Rule State",
	"AWS::ElasticLoadBalancingV2::LoadBalancer LoadBalancerAttributes", "AWS::Glue::Table TableInput", "AWS::IAM::ManagedPolicy Roles",
	"AWS::IAM::ManagedPolicy Users", "AWS::IAM::Role PermissionsBoundary", "AWS::Lambda::EventSourceMapping BatchSize",
	"AWS::Lambda::Function MemorySize", "AWS::Logs::LogGroup RetentionInDays", "AWS::SNS::Topic DisplayName", "AWS::SQS::Queue VisibilityTimeout",
	"AWS::S3::Bucket AccelerateConfiguration",

	// Another resource or the stack has added to these.
	"AWS::EC2::SecurityGroup SecurityGroupIngress", "AWS::ElasticLoadBalancingV2::Listener Tags", "AWS::GuardDuty::ThreatEntitySet Tags",
	"AWS::GuardDuty::TrustedEntitySet Tags", "AWS::IAM::Role Policies", "AWS::Logs::LogGroup ResourcePolicyDocument",
	"AWS::S3::Bucket NotificationConfiguration",

	// The record has a timestamp in a field that the property does not have.
	"AWS::StepFunctions::StateMachine LoggingConfiguration",

	// A removal sends another value than a new resource has.
	"AWS::SQS::Queue MaximumMessageSize",
}

// unknownDefaults lists the properties whose defaults look like a user's choice. Removing such a value causes a needless warning.
var unknownDefaults = []string{
	"AWS::ApiGatewayV2::Integration IntegrationMethod", "AWS::Chatbot::SlackChannelConfiguration GuardrailPolicies",
	"AWS::ElastiCache::ReplicationGroup AutomaticFailoverEnabled", "AWS::ElasticBeanstalk::Environment PlatformArn",
	"AWS::ElasticLoadBalancingV2::LoadBalancer SecurityGroups", "AWS::XRay::SamplingRule SamplingRule",
}

// These updates are correct, and are the hardest ones to judge: each changes AWS's spelling to the user's, or removes what AWS fills in.
func TestACorrectUpdateOfARecordedResourceCausesNoWarning(t *testing.T) {
	updates := 0
	defaults := sentDefaults()
	for _, r := range liveModels(t) {
		for _, name := range r.properties() {
			updates++
			req := r.from(name)

			warns := len(readback.Unchanged(req, r.Live))+len(readback.Unremoved(req, defaults[r.Type], r.Live)) > 0

			if len(readback.NotReset(req, defaults[r.Type], r.Live)) > 0 && !slices.Contains(reallyDifferent, r.Type+" "+name) {
				t.Errorf("%s: the removal of %s with the value %.200s fails", r.Record, name, text(r.Live[name]))
			}
			if warns && !slices.Contains(slices.Concat(reallyDifferent, unknownDefaults), r.Type+" "+name) {
				t.Errorf("%s: the update of %s from %.200s to %.200s causes a warning", r.Record, name, text(r.Live[name]), text(r.Declared[name]))
			}
		}
	}
	t.Logf("%d updates", updates)
}
