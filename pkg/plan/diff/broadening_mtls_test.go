package diff

import "testing"

func TestADistributionRequiresClientCertificatesByDefault(t *testing.T) {
	const (
		store    = `"TrustStoreConfig":{"TrustStoreId":"t"}`
		none     = `"DistributionConfig":{"Enabled":true}`
		implied  = `"DistributionConfig":{"ViewerMtlsConfig":{` + store + `}}`
		required = `"DistributionConfig":{"ViewerMtlsConfig":{"Mode":"required",` + store + `}}`
		optional = `"DistributionConfig":{"ViewerMtlsConfig":{"Mode":"optional",` + store + `}}`
		lost     = "requests without a client certificate"
	)
	for _, c := range []struct{ name, from, to, want string }{
		{"a configuration without a mode is removed", implied, none, lost},
		{"a configuration without a mode becomes optional", implied, optional, lost},
		{"a required certificate becomes optional", required, optional, lost},
		{"the default is no longer spelled out", required, implied, ""},
		{"an optional certificate is added", none, optional, ""},
		{"an optional certificate is removed", optional, none, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := allowedBy(t, single("CloudFront::Distribution", c.from), single("CloudFront::Distribution", c.to))

			if got != c.want {
				t.Errorf("it allows %q, want %q", got, c.want)
			}
		})
	}
}
