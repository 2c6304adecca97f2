package iampolicy

import "testing"

func TestTrustPolicyPrincipals(t *testing.T) {
	const me, root = "arn:aws:iam::1:role/me", "arn:aws:iam::1:root"
	for name, c := range map[string]struct {
		statements string
		want       Trust
	}{
		"named":            {`{"Effect":"Allow","Principal":{"AWS":["arn:aws:iam::1:role/you","` + me + `"]},"Action":["sts:AssumeRole","sts:TagSession"]}`, TrustNamed},
		"the only one":     {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:AssumeRole"}`, TrustNamed},
		"by its account":   {`{"Effect":"Allow","Principal":{"AWS":"` + root + `"},"Action":"sts:AssumeRole"}`, TrustAccount},
		"both":             {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:AssumeRole"},{"Effect":"Allow","Principal":"*","Action":"sts:AssumeRole"}`, TrustNamed},
		"another one":      {`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::1:role/you"},"Action":"sts:AssumeRole"}`, TrustNone},
		"a service":        {`{"Effect":"Allow","Principal":{"Service":"lambda.amazonaws.com"},"Action":"sts:AssumeRole"}`, TrustNone},
		"another action":   {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:TagSession"}`, TrustNone},
		"a denial":         {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:AssumeRole"},{"Effect":"Deny","Principal":"*","Action":"sts:*"}`, TrustNone},
		"without its key":  {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:AssumeRole","Condition":{"StringEquals":{"sts:ExternalId":"acme"}}}`, TrustNone},
		"the condition is": {`{"Effect":"Allow","Principal":{"AWS":"` + me + `"},"Action":"sts:AssumeRole","Condition":{"StringEquals":{"aws:RequestedRegion":"eu-west-1"}}}`, TrustNamed},
	} {
		d := parse(t, `{"Version":"2012-10-17","Statement":[`+c.statements+`]}`)
		got, err := d.Trusts("sts:AssumeRole", me, root, map[string][]string{"aws:RequestedRegion": {"eu-west-1"}})
		if err != nil || got != c.want {
			t.Errorf("%s: %d, %v, want %d", name, got, err, c.want)
		}
	}
}
