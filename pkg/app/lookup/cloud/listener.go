package cloud

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"

	"github.com/aws/aws-sdk-go-v2/aws"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

type listenerQuery struct {
	loadBalancerQuery
	ListenerArn      string             `json:"listenerArn"`
	ListenerPort     int32              `json:"listenerPort"`
	ListenerProtocol types.ProtocolEnum `json:"listenerProtocol"`
}

// String describes the query, such as "HTTPS listener on port 443 of the application load balancer tagged Name=web".
func (q listenerQuery) String() string {
	s := "listener"
	if q.ListenerProtocol != "" {
		s = string(q.ListenerProtocol) + " " + s
	}
	if q.ListenerArn != "" {
		return s + " " + q.ListenerArn
	}
	if q.ListenerPort != 0 {
		s += " on port " + strconv.Itoa(int(q.ListenerPort))
	}
	return s + " of the " + q.loadBalancerQuery.String()
}

// listener implements the load-balancer-listener lookup (ApplicationListener.fromLookup, NetworkListener.fromLookup). It returns the
// listener with the security groups of its load balancer.
func listener(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query listenerQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	client := elb.NewFromConfig(in.cfg)
	switch {
	case query.ListenerArn != "":
		return listenerByARN(ctx, client, query)
	case query.LoadBalancerArn == "" && len(query.LoadBalancerTags) == 0:
		return nil, errors.New("the query must have listenerArn, loadBalancerArn or loadBalancerTags")
	}
	balancers, err := loadBalancers(ctx, client, query.loadBalancerQuery)
	if err != nil {
		return nil, err
	}
	if len(balancers) == 0 {
		return nil, &NotFoundError{What: query.loadBalancerQuery.String()}
	}
	type match struct {
		listener types.Listener
		balancer types.LoadBalancer
	}
	var found []match
	for _, lb := range balancers {
		pages := elb.NewDescribeListenersPaginator(client, &elb.DescribeListenersInput{LoadBalancerArn: lb.LoadBalancerArn})
		for pages.HasMorePages() {
			page, err := pages.NextPage(ctx)
			if err != nil {
				return nil, wrapCallError("elasticloadbalancing:DescribeListeners", err)
			}
			for _, l := range page.Listeners {
				if (query.ListenerPort == 0 || aws.ToInt32(l.Port) == query.ListenerPort) && (query.ListenerProtocol == "" || l.Protocol == query.ListenerProtocol) {
					found = append(found, match{l, lb})
				}
			}
		}
	}
	one, err := only(found, query.String())
	if err != nil {
		return nil, err
	}
	return listenerResult(one.listener, one.balancer), nil
}

func listenerByARN(ctx context.Context, client *elb.Client, query listenerQuery) (any, error) {
	out, err := client.DescribeListeners(ctx, &elb.DescribeListenersInput{ListenerArns: []string{query.ListenerArn}})
	var none *types.ListenerNotFoundException
	switch {
	case errors.As(err, &none), err == nil && len(out.Listeners) == 0:
		return nil, &NotFoundError{What: query.String()}
	case err != nil:
		return nil, wrapCallError("elasticloadbalancing:DescribeListeners", err)
	}
	of := query.loadBalancerQuery
	of.LoadBalancerArn = aws.ToString(out.Listeners[0].LoadBalancerArn)
	found, err := loadBalancers(ctx, client, of)
	if err != nil {
		return nil, err
	}
	lb, err := only(found, query.String()+" of the "+of.String())
	if err != nil {
		return nil, err
	}
	return listenerResult(out.Listeners[0], lb), nil
}

func listenerResult(l types.Listener, lb types.LoadBalancer) any {
	return map[string]any{
		"listenerArn":      aws.ToString(l.ListenerArn),
		"listenerPort":     json.Number(strconv.Itoa(int(aws.ToInt32(l.Port)))),
		"securityGroupIds": collections.AnyList(lb.SecurityGroups),
	}
}
