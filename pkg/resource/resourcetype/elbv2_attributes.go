package resourcetype

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// IsAttributeList reports whether a property is a list of Elastic Load Balancing attributes, such as LoadBalancerAttributes. Each item of
// such a list is a separate setting.
func IsAttributeList(typeName, property string) bool {
	return typeName+"Attributes" == "AWS::ElasticLoadBalancingV2::"+property
}

// attributeDefaults lists the defaults of attributes, except for booleans that default to "false" and strings that default to "". The
// sources are https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_LoadBalancerAttribute.html and the pages for
// TargetGroupAttribute and ListenerAttribute.
var attributeDefaults = map[string]string{
	"client_keep_alive.seconds":               "3600",
	"dns_record.client_routing_policy":        "any_availability_zone",
	"idle_timeout.timeout_seconds":            "60",
	"routing.http.desync_mitigation_mode":     "defensive",
	"routing.http.xff_header_processing.mode": "append",
	"routing.http2.enabled":                   "true",
	"secondary_ips.auto_assigned.per_subnet":  "0",

	// A load balancer returns this attribute only some of the time
	// (https://github.com/go-to-k/cdkd/blob/ee7e809d/src/provisioning/providers/elbv2/read-state.ts).
	"ddos_protection.syn_cookie.mode": "reactive",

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

// otherAttributes lists the other attributes whose defaults AttributeDefault knows, except for those of headers.
var otherAttributes = strings.Fields(`
	access_logs.s3.bucket access_logs.s3.enabled access_logs.s3.prefix
	connection_logs.s3.bucket connection_logs.s3.enabled connection_logs.s3.prefix
	health_check_logs.s3.bucket health_check_logs.s3.enabled health_check_logs.s3.prefix
	deletion_protection.enabled deregistration_delay.connection_termination.enabled ipv6.deny_all_igw_traffic
	lambda.multi_value_headers.enabled load_balancing.cross_zone.enabled preserve_client_ip.enabled proxy_protocol_v2.enabled
	routing.http.drop_invalid_header_fields.enabled routing.http.preserve_host_header.enabled
	routing.http.x_amzn_tls_version_and_cipher_suite.enabled routing.http.xff_client_port.enabled
	stickiness.app_cookie.cookie_name stickiness.enabled stickiness.type waf.fail_open.enabled zonal_shift.config.enabled`)

// KnowsAttribute reports whether the default of an attribute is known. AWS adds attributes, and returns them for existing resources too.
func KnowsAttribute(key string) bool {
	ofHeader := strings.HasSuffix(key, ".header_name") || strings.HasSuffix(key, ".header_value")
	return ofHeader || attributeDefaults[key] != "" || slices.Contains(otherAttributes, key)
}

// AttributeDefault returns the value that an attribute has when the template omits it, or "" if there is no default.
func AttributeDefault(typeName string, properties map[string]any, key string) string {
	protocol, _ := properties["Protocol"].(string)
	switch key {
	case "load_balancing.cross_zone.enabled":
		if strings.HasSuffix(typeName, "TargetGroup") {
			return "use_load_balancer_configuration"
		}
		return strconv.FormatBool(properties["Type"] == nil || properties["Type"] == "application")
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
