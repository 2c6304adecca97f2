package elbv2

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

var listenerProperties = strings.Fields("AlpnPolicy Certificates DefaultActions MutualAuthentication Port Protocol SslPolicy")

// listener returns the provider for listeners. It looks a listener up by port, which is unique in a load balancer.
func listener() kind {
	return kind{
		Type: "AWS::ElasticLoadBalancingV2::Listener", Identity: sdk.ByName, LookFirst: true, CreateOnly: []string{"LoadBalancerArn"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := elb.CreateListenerInput{LoadBalancerArn: new(c.Text("LoadBalancerArn")), Tags: tagList(c.Tags())}
			out, err := sdk.Submit(ctx, c.Client.CreateListener, &in, c.Given(listenerProperties...), nil)
			if err != nil {
				return "", err
			}
			return *out.Listeners[0].ListenerArn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			all, err := awscall.All(ctx, elb.NewDescribeListenersPaginator(c.Client, &elb.DescribeListenersInput{LoadBalancerArn: new(c.Text("LoadBalancerArn"))}),
				func(out *elb.DescribeListenersOutput) []types.Listener { return out.Listeners })
			for _, l := range all {
				if l.Port == nil || fmt.Sprint(*l.Port) == c.Text("Port") { // A Gateway Load Balancer's listener has no port.
					return found(ctx, c, l.ListenerArn)
				}
			}
			return sdk.Found{}, err
		},
		Facets: []facet{
			{Properties: listenerProperties, Created: true, Put: putListener},
			attributes("ListenerAttributes", func(ctx context.Context, c *call, values map[string]any) error {
				return sdk.Err(sdk.Submit(ctx, c.Client.ModifyListenerAttributes, &elb.ModifyListenerAttributesInput{ListenerArn: &c.PhysicalID}, values, nil))
			}),
			tags(),
		},
		Read: readListener, Delete: sdk.CallByID((*elb.Client).DeleteListener, "ListenerArn"),
	}
}

// putListener sends only the changes, to avoid overwriting actions that a blue/green deployment has switched. When the protocol changes,
// the TLS settings are either resent or removed, depending on the new protocol. A rollback resets any TLS setting that the update added.
func putListener(ctx context.Context, c *call) error {
	values := c.Changes(listenerProperties...)
	if c.Changed("Protocol") {
		maps.Copy(values, c.Given("AlpnPolicy", "Certificates", "MutualAuthentication", "SslPolicy"))
	}
	if protocol := c.Text("Protocol"); protocol == "HTTPS" || protocol == "TLS" {
		for name, defaultValue := range map[string]any{"AlpnPolicy": []any{"None"}, "MutualAuthentication": map[string]any{"Mode": "off"}} {
			if c.Removed(name) {
				values[name] = defaultValue
			}
		}
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyListener, &elb.ModifyListenerInput{ListenerArn: &c.PhysicalID}, values, nil))
}

func readListener(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.DescribeListeners(ctx, &elb.DescribeListenersInput{ListenerArns: []string{c.PhysicalID}})
	if err != nil || len(out.Listeners) == 0 {
		return sdk.Live{}, cmp.Or(err, sdk.NotFound("listener", c.PhysicalID))
	}
	live := sdk.View{Attributes: map[string]string{"ListenerArn": "ListenerArn"}}.Of(c.Type, out.Listeners[0])
	// Read the attributes only if the template or the state has them, because not every protocol supports listener attributes.
	if c.Known("ListenerAttributes") != nil {
		settings, err := c.Client.DescribeListenerAttributes(ctx, &elb.DescribeListenerAttributesInput{ListenerArn: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		readAttributes(c, live, "ListenerAttributes", settings)
	}
	return withTags(ctx, c, live)
}
