package resourcetype

import (
	"slices"
	"strings"
	"time"
)

// scarceReads are the prefixes of the types whose services accept only 5 to 15 requests a second from an account, reads included. Frequent
// polls would take those from the writes. Lambda's GetFunction has a limit of its own, of 100 a second.
//
// https://docs.aws.amazon.com/apigateway/latest/developerguide/limits.html
// https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html#api-requests
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/cloudwatch_limits_cwl.html
// https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/DNSLimitations.html#limits-api-requests
var scarceReads = []string{"AWS::ApiGateway", "AWS::Lambda::", "AWS::Logs::", "AWS::Route53::"}

// PollPause returns how long an SDK provider pauses before it polls a resource for which it has waited for the given time. That is a
// tenth of the time, from 0.5 to 5 seconds. For a service with a low rate limit, it is a second plus half of the time, up to 10 seconds.
func PollPause(typeName string, waited time.Duration) time.Duration {
	scarce := slices.ContainsFunc(scarceReads, func(prefix string) bool { return strings.HasPrefix(typeName, prefix) })
	if scarce && !Of(typeName).IsFunction {
		return time.Second + min(max(waited/2, 0), 9*time.Second)
	}
	return min(max(waited/10, 500*time.Millisecond), 5*time.Second)
}

// LongestRequest divides the durations of LatencyTable. A model of an SDK provider takes an operation of up to this duration for requests
// that return when they are done, and polls a longer one.
const LongestRequest = 2 * time.Second

// NoticedAfter returns when an SDK provider notices the end of an operation that takes the given time, if its polls take no time.
func NoticedAfter(typeName string, takes time.Duration) time.Duration {
	if takes <= LongestRequest {
		return takes
	}
	var waited time.Duration
	for waited < takes {
		waited += PollPause(typeName, waited)
	}
	return waited
}
