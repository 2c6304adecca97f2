package direct

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

func hasCode(err error, code string) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && failure.Code == code
}

func TestAnUpdateIsReadBack(t *testing.T) {
	const never = 24 * time.Hour
	for _, c := range []struct {
		name string
		// busy is how long the service reports that the update is in progress. shown is how long it takes until reads return the new value.
		busy, shown time.Duration
		change      func(*provider.Request)
		fails       bool
	}{
		{name: "a change that shows at once"},
		{name: "a change that shows late", shown: 4 * time.Minute},
		{name: "a change that is dropped", shown: never, fails: true},
		{name: "the patience starts when the service has ended its work", busy: 20 * time.Minute, shown: 24 * time.Minute},
		{name: "no-wait leaves it pending", shown: never, change: func(r *provider.Request) { r.Wait = provider.WaitNone }},
		{name: "a rollback leaves what can't be reverted", shown: never, change: func(r *provider.Request) { r.Undoing = true }},
	} {
		k := kind(ByName)
		var b *bench
		var begun time.Time
		k.Facets[0].Put = func(context.Context, *Call[*store]) error { return nil }
		k.Stable = func(context.Context, *Call[*store]) (Level, error) {
			// The fake service reports the resource as stable at first, as if it had not started the change yet. It is then busy until
			// c.busy has passed.
			if since := b.clock.Now().Sub(begun); since > 0 && since < c.busy {
				return Usable, nil
			}
			return Settled, nil
		}
		k.Read = func(context.Context, *Call[*store]) (Live, error) {
			if b.clock.Now().Sub(begun) < c.shown {
				return Live{Properties: map[string]any{"DelaySeconds": 1}}, nil
			}
			return Live{Properties: map[string]any{"DelaySeconds": 2}}, nil
		}
		b = newBench(t, k)
		begun = b.clock.Now()
		req := update(map[string]any{"DelaySeconds": "1"}, map[string]any{"DelaySeconds": "2"})
		if c.change != nil {
			c.change(&req)
		}
		p, err := b.runStep(b.p.Update, req)
		if hasCode(err, CodeNotApplied) != c.fails || err != nil && !c.fails || c.shown < never && p.Observed["DelaySeconds"] != 2 {
			t.Errorf("%s: it ends with %v and has read %v", c.name, err, p.Observed)
		}
	}
}

func TestOnlyAChangeThatCannotBeAnotherSpellingCountsAsDropped(t *testing.T) {
	for _, c := range []struct {
		typeName, property, was, is string
		dropped                     bool
	}{
		{"SQS::Queue", "DelaySeconds", `1`, `2`, true},
		{"SQS::Queue", "ContentBasedDeduplication", `true`, `false`, true},
		{"SQS::Queue", "Tags", `[{"Key":"a","Value":"1"}]`, `[{"Key":"a","Value":"10"}]`, true},
		{"Lambda::Function", "Runtime", `"nodejs20.x"`, `"python3.13"`, true},
		{"Lambda::Function", "Environment", `{"Variables":{"A":"one"}}`, `{"Variables":{"A":"two"}}`, true},
		{"IAM::Role", "ManagedPolicyArns", `["arn:a"]`, `["arn:a","arn:b"]`, true},
		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Action":"s3:*"}]}`, `{"Statement":[{"Action":["s3:GetObject"]}]}`, true},

		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Action":"s3:*"}]}`, `{"Statement":[{"Action":["s3:*"]}]}`, false},
		{"IAM::Policy", "PolicyDocument", `{"Statement":[{"Principal":{"AWS":"arn:aws:iam::1:root"}}]}`, `{"Statement":[{"Principal":{"AWS":"1"}}]}`, false},
		{"SQS::Queue", "DelaySeconds", `1`, `"1.0"`, false},
		{"SQS::Queue", "KmsMasterKeyId", `"1234abcd-12ab"`, `"alias/orders"`, false},
		{"SQS::Queue", "MessageRetentionPeriod", `60`, `120`, false},
		{"SQS::Queue", "Tags", `[{"Key":"a","Value":"1"}]`, `[{"Key":"a","Value":"1"},{"Key":"aws:b","Value":"2"}]`, false},
		{"Cognito::UserPoolClient", "RefreshTokenValidity", `30`, `0`, false},
		{"Lambda::Function", "Code", `{"ZipFile":"one"}`, `{"ZipFile":"two"}`, false},
		{"Lambda::Function", "Role", `"arn:aws:iam::1:role/a"`, `"b"`, false},
		{"Route53::RecordSet", "ResourceRecords", `["a.example.com."]`, `["A.example.com"]`, false},
		{"EC2::NetworkAclEntry", "CidrBlock", `"10.0.0.0/16"`, `"10.0.0.9/16"`, false},
		{"EC2::SecurityGroup", "SecurityGroupIngress", `[{"IpProtocol":"tcp"}]`, `[{"IpProtocol":"6"}]`, false},
		{"ECS::Service", "DesiredCount", `1`, `2`, false},
		{"ECS::Service", "PlatformVersion", `"1.4.0"`, `"LATEST"`, false},
		{"RDS::DBInstance", "MultiAZ", `false`, `true`, false},
		{"SSM::Parameter", "Tier", `"Standard"`, `"Intelligent-Tiering"`, false},
	} {
		properties := func(value string) map[string]any {
			return Parsed(`{"` + c.property + `":` + value + `}`).(map[string]any)
		}
		call := &Call[int]{Request: provider.Request{Type: "AWS::" + c.typeName, Previous: properties(c.was), Properties: properties(c.is)}}
		if got := stillPrevious(call, c.property, call.Previous[c.property]); got != c.dropped {
			t.Errorf("%s from %s to %s: dropped is %t", c.property, c.was, c.is, got)
		}
		if stillPrevious(call, c.property, "something else") {
			t.Errorf("%s: a third value counts as dropped", c.property)
		}
	}
}
