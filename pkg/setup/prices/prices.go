// Package prices lists what AWS charges for the parts of a control plane: list prices for us-east-1 in US dollars, without the free
// tiers.
//
// The prices were compared with stored copies of public pages on 2026-11-30, and none differed. The prices of state transitions and KMS
// keys come from copies of AWS's own pages. Those pages load their other tables dynamically, so the remaining prices come from several
// price guides of 2025 and 2026 that agree with each other.
package prices

import "github.com/slipway-cdk/slipway/pkg/resource/resourcetype"

// Price is what one unit costs.
type Price struct {
	// Of names the AWS service that charges the price.
	Of   string
	Each float64 // the price of one unit, in US dollars
	Unit string
	// Source is the URL of the pricing page.
	Source string
}

// These constants name the units that AWS charges for. They are the keys of the price table.
const (
	Transition = "transition"
	Invocation = "invocation"
	GBSecond   = "gbsecond"
	Write      = "write"
	Read       = "read"
	Put        = "put"
	Get        = "get"
	KeyUse     = "kms"
	Key        = "key"
	Alarm      = "alarm"
	Dashboard  = "dashboard"
	Metric     = "metric"
	Logged     = "logged"
)

// Table returns all prices, keyed by unit.
func Table() map[string]Price {
	return map[string]Price{
		Transition: {"Step Functions", 0.025 / 1e3, "state transition", "https://aws.amazon.com/step-functions/pricing/"},
		Invocation: {"Lambda", 0.20 / 1e6, "request", "https://aws.amazon.com/lambda/pricing/"},
		GBSecond:   {"Lambda, arm64", 0.0000133334, "GB-second", "https://aws.amazon.com/lambda/pricing/"},
		Write:      {"DynamoDB, on demand", 0.625 / 1e6, "write request unit", "https://aws.amazon.com/dynamodb/pricing/on-demand/"},
		Read:       {"DynamoDB, on demand", 0.125 / 1e6, "read request unit", "https://aws.amazon.com/dynamodb/pricing/on-demand/"},
		Put:        {"S3", 0.005 / 1e3, "PUT, COPY, POST or LIST", "https://aws.amazon.com/s3/pricing/"},
		Get:        {"S3", 0.0004 / 1e3, "GET or HEAD", "https://aws.amazon.com/s3/pricing/"},
		KeyUse:     {"KMS", 0.03 / 1e4, "request", "https://aws.amazon.com/kms/pricing/"},
		// The monthly price of a key rises by this amount after each of its first two rotations.
		Key:       {"KMS", 1, "key and month", "https://aws.amazon.com/kms/pricing/"},
		Alarm:     {"CloudWatch", 0.10, "alarm and month", "https://aws.amazon.com/cloudwatch/pricing/"},
		Dashboard: {"CloudWatch", 3, "dashboard and month (three are free)", "https://aws.amazon.com/cloudwatch/pricing/"},
		Metric:    {"CloudWatch", 0.30, "metric and month, by the hours in which it is written", "https://aws.amazon.com/cloudwatch/pricing/"},
		Logged:    {"CloudWatch Logs", 0.50, "GB of log taken in", "https://aws.amazon.com/cloudwatch/pricing/"},
	}
}

// AtRest returns the monthly cost of an idle resource of a type. Pay-per-use resources (on-demand tables, functions, state machines and
// queues) cost nothing when idle, apart from storage.
func AtRest(typeName string) float64 {
	return Table()[resourcetype.Of(typeName).IdleCost].Each
}

// IdleSweeps returns what an idle control plane uses in 30 days, keyed by billing unit. The usage comes from two Lambda functions (janitor
// and rollout), which each search for interrupted work every five minutes. An invocation is assumed to take 0.5 s with 1,769 MB, and to log
// 2 KB.
func IdleSweeps() map[string]float64 {
	const invocations = 2 * 30 * 24 * 12
	return map[string]float64{
		Invocation: invocations, GBSecond: invocations * 1769.0 / 1024 * 0.5, Read: invocations, Put: 2.5 * invocations, Logged: invocations * 2e3 / 1e9,
	}
}

// Part is one line of a cost estimate. It covers all of a template's resources of one type.
type Part struct {
	Type  string `json:"type"`
	Count int    `json:"count"`
	// Monthly is what the template's resources of this type cost while idle, in US dollars a month, at the list prices of us-east-1.
	Monthly float64 `json:"monthlyUsd"`
}
