package elbv2

import (
	"cmp"
	"context"
	"maps"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// attributeDefaults are those that are neither "false" for a switch nor empty for a text.
// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_LoadBalancerAttribute.html, and the pages of
// TargetGroupAttribute and ListenerAttribute.
var attributeDefaults = map[string]string{
	"client_keep_alive.seconds":               "3600",
	"dns_record.client_routing_policy":        "any_availability_zone",
	"idle_timeout.timeout_seconds":            "60",
	"routing.http.desync_mitigation_mode":     "defensive",
	"routing.http.xff_header_processing.mode": "append",
	"routing.http2.enabled":                   "true",
	"secondary_ips.auto_assigned.per_subnet":  "0",

	"deregistration_delay.timeout_seconds":        "300",
	"load_balancing.algorithm.anomaly_mitigation": "off",
	"load_balancing.algorithm.type":               "round_robin",
	"slow_start.duration_seconds":                 "0",
	"stickiness.app_cookie.duration_seconds":      "86400",
	"stickiness.lb_cookie.duration_seconds":       "86400",
	"target_failover.on_deregistration":           "no_rebalance",
	"target_failover.on_unhealthy":                "no_rebalance",

	"target_group_health.dns_failover.minimum_healthy_targets.count":                 "1",
	"target_group_health.dns_failover.minimum_healthy_targets.percentage":            "off",
	"target_group_health.unhealthy_state_routing.minimum_healthy_targets.count":      "1",
	"target_group_health.unhealthy_state_routing.minimum_healthy_targets.percentage": "off",
	"target_health_state.unhealthy.connection_termination.enabled":                   "true",
	"target_health_state.unhealthy.draining_interval_seconds":                        "0",

	"routing.http.response.server.enabled": "true",
	"tcp.idle_timeout.seconds":             "350",
}

// attributeDefault is what an attribute of a resource with some properties is where the template does not give it.
func attributeDefault(c *call, properties map[string]any, key string) string {
	protocol := direct.Text(properties["Protocol"])
	switch key {
	case "load_balancing.cross_zone.enabled":
		if strings.HasSuffix(c.Type, "TargetGroup") {
			return "use_load_balancer_configuration"
		}
		return strconv.FormatBool(cmp.Or(direct.Text(properties["Type"]), "application") == "application")
	case "ipv6.deny_all_igw_traffic":
		return strconv.FormatBool(properties["Scheme"] == "internal")
	case "preserve_client_ip.enabled":
		return strconv.FormatBool(properties["TargetType"] != "ip" || strings.Contains(protocol, "UDP"))
	case "deregistration_delay.connection_termination.enabled":
		return strconv.FormatBool(strings.Contains(protocol, "UDP"))
	case "stickiness.type":
		return cmp.Or(map[string]string{"HTTP": "lb_cookie", "HTTPS": "lb_cookie", "GENEVE": "source_ip_dest_ip_proto"}[protocol], "source_ip")
	}
	if strings.HasSuffix(key, ".enabled") {
		return cmp.Or(attributeDefaults[key], "false")
	}
	return attributeDefaults[key]
}

// attributes is the facet of a list of keys and values. put sends values, which has them as Attributes.
func attributes(property string, put func(ctx context.Context, c *call, values map[string]any) error) facet {
	return facet{Properties: []string{property}, Put: func(ctx context.Context, c *call) error {
		want := direct.TagsOf(c.Properties[property])
		for key := range direct.TagsOf(c.Previous[property]) {
			// A target group rejects an empty value, so an attribute without a default keeps its value there.
			standard := attributeDefault(c, c.Properties, key)
			if _, stays := want[key]; !stays && (standard != "" || property != "TargetGroupAttributes") {
				want[key] = standard
			}
		}
		if len(want) == 0 {
			return nil
		}
		return put(ctx, c, map[string]any{"Attributes": direct.TagModel(want)})
	}}
}

// readAttributes adds those of an answer that the template gives, and those that are not at their defaults.
func readAttributes(c *call, live direct.Live, property string, answer any) {
	all, given := direct.TagsOf(direct.Tree(answer)["Attributes"]), direct.TagsOf(c.Known(property))
	maps.DeleteFunc(all, func(key, value string) bool {
		_, stated := given[key]
		return !stated && value == attributeDefault(c, live.Properties, key)
	})
	if len(all) > 0 {
		live.Properties[property] = direct.TagModel(all)
	}
}
