package provider

import "github.com/slipway-cdk/slipway/pkg/lib/lazy"

// Services use the same codes, such as LimitExceededException, for two causes. A quota stays used up until somebody acts. A limit on the
// rate of requests or on concurrent operations frees itself. Often only the message tells them apart.
var (
	limitCode = lazy.Regexp(`(Limit|Quota)s?(Exceeded|Reached)|Exceeded(Exception|Fault)?$|^TooMany`)
	// limitMessage matches the words that services use for both causes.
	limitMessage = lazy.Regexp(`(?i)(limit|quota) ?(is |has been )?(exceeded|reached)|(exceed|reach)\w* (\w+ ){0,3}(limit|quota)s?\b|maximum number of`)

	// quotaMessage matches the messages that mean a quota, even if the code usually means a temporary error.
	quotaMessage = lazy.Regexp(`(?i)maximum number of .* reached|reached the maximum number of` +
		// Lambda, for reserved and provisioned concurrency: https://docs.aws.amazon.com/lambda/latest/dg/configuration-concurrency.html
		`|ConcurrentExecutions? below its minimum value` +
		// DynamoDB: https://github.com/aws-controllers-k8s/dynamodb-controller, docs/api-quirks, DDB-TABLE-171, and
		// https://github.com/hashicorp/terraform-provider-aws/pull/2274
		`|exceeds per-table limit|is above the per |exceeds TableMax|limit to be exceeded|decreases are limited|there is a limit of \d+ tables` +
		// DynamoDB allows only a few changes of a table's encryption in a day, and of its class in a month (DDB-TABLE-141 and 294).
		`|changes are limited|TableClass are limited`)

	rateCode    = lazy.Regexp(`TooManyRequests|TooManyUpdates|RequestLimit|RateExceeded|RateLimit|ThroughputExceeded|^Concurrent`)
	rateMessage = lazy.Regexp(`(?i)rate (limit )?exceeded|request limit exceeded|(number of|too many) requests|simultaneous|concurrently` +
		`|concurrent ([\w-]+ ){0,3}(operation|request|update|modification|call)`)
)

// OverQuota reports whether an error says that a quota is used up. Such an error is never retried. A limit on the rate of requests or on
// concurrent operations is not a quota, and neither is anything that the handler of a custom resource reports.
func OverQuota(e *Error) bool {
	switch {
	case FromHandler(e), limitsRate(e):
		return false
	case RetryableKind(e.Kind):
		return quotaMessage().MatchString(e.Message)
	}
	return namesLimit(e) || quotaMessage().MatchString(e.Message)
}

func namesLimit(e *Error) bool {
	return limitCode().MatchString(e.Code) || limitMessage().MatchString(e.Message)
}

func limitsRate(e *Error) bool {
	return rateCode().MatchString(e.Code) || rateMessage().MatchString(e.Message)
}

// kindOfLimit returns the kind that an error has once quotas are told from other limits.
func kindOfLimit(e *Error) Kind {
	permanent := e.Kind == KindFailed || e.Kind == KindInvalid
	temporary := e.Kind == KindThrottled || e.Kind == KindUnavailable || e.Kind == KindConflict
	switch {
	case permanent && namesLimit(e) && limitsRate(e):
		return KindThrottled
	case temporary && OverQuota(e):
		return KindFailed
	case e.Kind == KindThrottled && e.Code == "LimitExceededException" && !limitsRate(e):
		return KindConflict // It may be a quota in unknown words, and throttling is retried without a limit.
	}
	return e.Kind
}
