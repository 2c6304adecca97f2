package slow

import (
	"regexp"
	"time"

	"golang.org/x/time/rate"
)

// limit is a documented rate limit of a control API, for an account and region.
type limit struct {
	// calls matches the service and the operation, and except the calls among those that don't count. except may be nil.
	calls, except *regexp.Regexp
	// A token bucket holds burst requests, and gains one in each interval.
	interval time.Duration
	burst    int
	err      apiError
}

func perSecond(calls string, n int, err apiError) limit {
	return limit{calls: regexp.MustCompile(calls), interval: time.Second / time.Duration(n), burst: n, err: err}
}

func onceIn(calls string, interval time.Duration) limit {
	return limit{calls: regexp.MustCompile(calls), interval: interval, burst: 1, err: tooManyRequests}
}

var (
	tooManyRequests = apiError{429, "TooManyRequestsException", "Too Many Requests"}
	rateExceeded    = apiError{400, "ThrottlingException", "Rate exceeded"}
)

const (
	getFunction = `^lambda GET /2015-03-31/functions/[^/]+$`
	getPolicy   = `^lambda GET /2015-03-31/functions/[^/]+/policy$`
)

var limits = []limit{
	// https://docs.aws.amazon.com/apigateway/latest/developerguide/limits.html. CreateRestApi has the limit of a regional API.
	{calls: regexp.MustCompile(`^apigateway `), interval: time.Second / 10, burst: 40, err: tooManyRequests},
	perSecond(`^apigateway POST /restapis/\w+/resources/\w+$`, 5, tooManyRequests),
	perSecond(`^apigateway DELETE /restapis/\w+/resources/\w+$`, 5, tooManyRequests),
	perSecond(`^apigateway POST /apikeys$`, 5, tooManyRequests),
	perSecond(`^apigateway DELETE /apikeys/`, 5, tooManyRequests),
	{calls: regexp.MustCompile(`^apigateway GET /restapis/\w+/resources$`), interval: 2 * time.Second / 5, burst: 5, err: tooManyRequests},
	onceIn(`^apigateway POST /restapis$`, 3*time.Second),
	onceIn(`^apigateway POST /restapis/\w+/deployments$`, 5*time.Second),
	onceIn(`^apigateway DELETE /restapis/\w+$`, 30*time.Second),
	onceIn(`^apigateway PATCH /account$`, 20*time.Second),
	onceIn(`^apigateway PATCH /usageplans/\w+$`, 20*time.Second),
	// https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html#api-requests
	perSecond(getFunction, 100, tooManyRequests),
	perSecond(getPolicy, 15, tooManyRequests),
	{
		calls: regexp.MustCompile(`^lambda `), except: regexp.MustCompile(getFunction + "|" + getPolicy + "|/invocations$"),
		interval: time.Second / 15, burst: 15, err: tooManyRequests,
	},
	// https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/DNSLimitations.html#limits-api-requests
	perSecond(`^route53 `, 5, apiError{400, "Throttling", "Rate exceeded"}),
	// https://docs.aws.amazon.com/general/latest/gr/ssm.html#limits_ssm
	perSecond(`^ssm PutParameter$`, 3, rateExceeded),
	// https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/cloudwatch_limits_cwl.html
	perSecond(`^logs CreateLogGroup$`, 10, rateExceeded),
	perSecond(`^logs DeleteLogGroup$`, 10, rateExceeded),
	perSecond(`^logs DescribeLogGroups$`, 10, rateExceeded),
}

// rates has a token bucket for each of limits. A throttled call uses no token.
type rates struct {
	buckets   []*rate.Limiter
	throttled int
}

func newRates() rates {
	var r rates
	for _, l := range limits {
		r.buckets = append(r.buckets, rate.NewLimiter(rate.Every(l.interval), l.burst))
	}
	return r
}

func (r *rates) refuse(c Call, now time.Time) *apiError {
	var counted []*rate.Limiter
	for i, l := range limits {
		if !l.calls.MatchString(c.String()) || (l.except != nil && l.except.MatchString(c.String())) {
			continue
		}
		if r.buckets[i].TokensAt(now) < 1 {
			r.throttled++
			return &l.err
		}
		counted = append(counted, r.buckets[i])
	}
	for _, bucket := range counted {
		bucket.AllowN(now, 1)
	}
	return nil
}

func (*rates) follow(Call, *response, time.Time) {}

// Throttled returns how many calls have exceeded a rate limit.
func (a *Account) Throttled() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rates.throttled
}
