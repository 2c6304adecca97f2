package drift

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// driftAfterCreate returns the drifted properties of a resource whose first read has returned first, and whose second read returns now.
func driftAfterCreate(t *testing.T, typeName, declared, first, now string) string {
	t.Helper()
	model := func(text string) (properties map[string]any) {
		if err := format.Unmarshal([]byte(text), &properties); err != nil {
			t.Fatal(err)
		}
		return properties
	}

	r := &state.Resource{ResourceType: "AWS::" + typeName, Properties: model(declared), ObservedProperties: model(first)}
	AfterCreate(r, nil)
	found, _ := Subject{Resource: r}.Compare(model(now))
	return strings.Join(Properties(found), " ")
}

func TestAPrincipalThatWasReadAsItsUniqueIDHasNotDrifted(t *testing.T) {
	const (
		canonical = `{"CanonicalUser":"79a59df900b949e5"}`
		identity  = `{"AWS":"arn:aws:iam::cloudfront:user/CloudFront Origin Access Identity E2QWRUHAPOMQZL"}`
		userID    = `{"AWS":"AIDAIDI5ZZ7XMEXAMPLE2"}`
		role      = `{"AWS":"arn:aws:iam::123456789012:role/reader"}`
		roleID    = `{"AWS":"AROAJ2UCCR6DPCEXAMPLE"}`
	)
	// S3 returns an account as the ARN of its root user, so the live policy never equals the declared one.
	policy := func(account, principal, action string) string {
		return `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"s3:ListBucket","Principal":{"AWS":"` + account + `"}},` +
			`{"Effect":"Allow","Action":"` + action + `","Principal":` + principal + `}]}}`
	}

	for name, c := range map[string]struct{ declared, first, now, action, want string }{
		"a new origin access identity":           {canonical, userID, identity, "s3:GetObject", ""},
		"a new role":                             {role, roleID, role, "s3:GetObject", ""},
		"a new role whose actions have changed":  {role, roleID, role, "s3:*", "PolicyDocument"},
		"a role that the template does not name": {role, roleID, `{"AWS":"arn:aws:iam::999999999999:role/other"}`, "s3:GetObject", "PolicyDocument"},
		"an identity in place of a role":         {role, roleID, identity, "s3:GetObject", "PolicyDocument"},
		"a role that has been deleted":           {role, role, roleID, "s3:GetObject", "PolicyDocument"},
	} {
		const root = "arn:aws:iam::123456789012:root"
		declared := policy("123456789012", c.declared, "s3:GetObject")

		got := driftAfterCreate(t, "S3::BucketPolicy", declared, policy(root, c.first, "s3:GetObject"), policy(root, c.now, c.action))

		if got != c.want {
			t.Errorf("%s: the drift is in %q, want %q", name, got, c.want)
		}
	}
}

func TestAnAttributeThatComesAndGoesIsNotDrift(t *testing.T) {
	const idle = `{"Key":"idle_timeout.timeout_seconds","Value":"90"}`
	const reactive = `,{"Key":"ddos_protection.syn_cookie.mode","Value":"reactive"}`
	const undeclared = `,{"Key":"routing.http2.enabled","Value":"true"}`
	attributes := func(more string) string { return `{"LoadBalancerAttributes":[` + idle + more + `]}` }

	for name, c := range map[string]struct{ first, now, want string }{
		"it goes":              {reactive, "", ""},
		"it comes":             {"", reactive, ""},
		"it has another value": {reactive, `,{"Key":"ddos_protection.syn_cookie.mode","Value":"always_on"}`, "LoadBalancerAttributes"},
	} {
		first := attributes(undeclared + c.first)
		now := attributes(undeclared + c.now)
		if got := driftAfterCreate(t, "ElasticLoadBalancingV2::LoadBalancer", attributes(""), first, now); got != c.want {
			t.Errorf("%s: the drift is in %q, want %q", name, got, c.want)
		}
	}
}

func TestTheDaysThatAWSComputesFromARotationScheduleAreNotDrift(t *testing.T) {
	const cron = `"ScheduleExpression":"cron(0 4 1 * ? *)",`
	rules := func(expression, days string) string {
		return `{"RotationRules":{` + expression + `"AutomaticallyAfterDays":` + days + `}}`
	}

	for name, c := range map[string]struct{ declared, expression, want string }{
		"the days follow from an expression": {`{"RotationRules":{"ScheduleExpression":"cron(0 4 1 * ? *)"}}`, cron, ""},
		"the days are the schedule":          {rules("", "31"), "", "RotationRules"},
	} {
		got := driftAfterCreate(t, "SecretsManager::RotationSchedule", c.declared, rules(c.expression, "31"), rules(c.expression, "28"))
		if got != c.want {
			t.Errorf("%s: the drift is in %q, want %q", name, got, c.want)
		}
	}
}
