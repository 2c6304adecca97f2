package assetstore

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Redirect makes a stack use another asset bucket and repository instead of those from `cdk bootstrap`. It rewrites both the assets'
// destinations and the references in the stack's templates. Both rewrites use one mapping of old names to new names, so they always agree.
// The zero value changes nothing.
//
// The mapping is built from the assets' destinations. It contains only the default names that `cdk bootstrap` uses for the stack's account
// and region. A bucket or repository that has a custom name or is in another region is not redirected.
type Redirect struct {
	account, region string
	rules           []rule
}

// rule replaces the name of one bucket or repository from `cdk bootstrap` with the name of the one to use instead.
type rule struct {
	prefix string // the part of the name before the account and region, such as "cdk-hnb659fds-assets-"
	to     string
	name   *regexp.Regexp
}

// bootstrapped matches the bucket and repository names that cdk bootstrap creates.
var bootstrapped = lazy.Regexp(`^(cdk-[a-z0-9]{1,10}-(?:container-)?assets-)(.+)$`)

// These patterns match the account and the region in a bucket or repository name in a template. Each matches two forms: ${AWS::Region} in
// an Fn::Sub, and {"Ref": "AWS::Region"} between the strings of an Fn::Join.
const (
	accountRefPattern = `\$\{AWS::AccountId\}|"\s*,\s*\{\s*"Ref"\s*:\s*"AWS::AccountId"\s*\}\s*,\s*"`
	regionRefPattern  = `\$\{AWS::Region\}|"\s*,\s*\{\s*"Ref"\s*:\s*"AWS::Region"\s*\}(?:\s*,\s*")?`
)

// NewRedirect returns a Redirect that sends a stack's assets to the given storage. The account and region are those of the stack.
func NewRedirect(assets []assembly.Asset, account, region string, to Storage) Redirect {
	r := Redirect{account: account, region: region}
	if to == (Storage{}) {
		return r
	}
	for _, a := range assets {
		for _, d := range a.Destinations {
			loc, err := asset.Resolve(d, asset.Env{Account: account, Region: region})
			if err != nil || loc.Region != region {
				continue
			}
			name := loc.Bucket
			target := to.Bucket
			if loc.Repository != "" {
				name = loc.Repository
				target = to.Repository
			}
			m := bootstrapped().FindStringSubmatch(name)
			if m == nil || name == target || m[2] != account+"-"+region || slices.ContainsFunc(r.rules, func(have rule) bool { return have.prefix == m[1] }) {
				continue
			}
			r.rules = append(r.rules, rule{prefix: m[1], to: target, name: regexp.MustCompile(
				regexp.QuoteMeta(m[1]) + `(?:` + regexp.QuoteMeta(account) + `|` + accountRefPattern + `)-(?:` + regexp.QuoteMeta(region) + `|` + regionRefPattern + `)`)})
		}
	}
	return r
}

// Assets returns the assets with their destinations redirected. A redirected destination does not use the publishing role from `cdk
// bootstrap`, because that role applies only to the CDK's storage.
func (r Redirect) Assets(assets []assembly.Asset) []assembly.Asset {
	if len(r.rules) == 0 {
		return assets
	}
	out := slices.Clone(assets)
	for i := range out {
		out[i].Destinations = slices.Clone(out[i].Destinations)
		for j := range out[i].Destinations {
			d := &out[i].Destinations[j]
			loc, err := asset.Resolve(*d, asset.Env{Account: r.account, Region: r.region})
			if err != nil || loc.Region != r.region {
				continue
			}
			for _, rule := range r.rules {
				switch own := rule.prefix + r.account + "-" + r.region; own {
				case loc.Bucket:
					d.Bucket = rule.to
					d.AssumeRoleARN = ""
				case loc.Repository:
					d.Repository = rule.to
					d.AssumeRoleARN = ""
				}
			}
		}
	}
	return out
}

// Template returns a JSON template with its references redirected. It returns diag.Diagnostics if the template builds a bucket or
// repository name in a way that can't be rewritten. Such a template would refer to assets that were never published.
func (r Redirect) Template(body []byte) ([]byte, error) {
	text := string(body)
	for _, rule := range r.rules {
		if !strings.Contains(text, rule.prefix) {
			continue
		}
		var b strings.Builder
		last := 0
		for _, at := range rule.name.FindAllStringIndex(text, -1) {
			if !bounded(text, at[0], at[1]) {
				continue
			}
			b.WriteString(text[last:at[0]])
			b.WriteString(rule.to)
			if strings.HasSuffix(text[at[0]:at[1]], "}") && !strings.HasSuffix(text[at[0]:at[1]], "${AWS::Region}") {
				b.WriteByte('"') // the next element of the Fn::Join is not a string
			}
			last = at[1]
		}
		b.WriteString(text[last:])
		text = b.String()
		if left := rule.findUnredirected(text); left != "" {
			return nil, cannotRedirectError(left)
		}
	}
	if len(r.rules) > 0 && !json.Valid([]byte(text)) {
		return nil, cannotRedirectError(r.rules[0].prefix)
	}
	return []byte(text), nil
}

// bounded reports whether text[from:to] is a complete bucket or repository name, and not part of a longer name.
func bounded(text string, from, to int) bool {
	return begins(text, from) && (to == len(text) || !inName(text[to]))
}

func begins(text string, at int) bool { return at == 0 || !inName(text[at-1]) && text[at-1] != '.' }

func inName(b byte) bool {
	return b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= '0' && b <= '9' || b == '-' || b == '_'
}

// findUnredirected returns a bucket or repository name in a template that could not be rewritten, or "" if there is none. Such a name
// starts with the rule's prefix, such as "cdk-hnb659fds-assets-", but does not continue with a recognizable account and region.
func (r rule) findUnredirected(text string) string {
	for from := 0; ; {
		i := strings.Index(text[from:], r.prefix)
		if i < 0 {
			return ""
		}
		i += from
		from = i + len(r.prefix)
		if begins(text, i) && !accountRegionSuffix().MatchString(text[from:]) {
			return text[i:min(len(text), from+60)]
		}
	}
}

// accountRegionSuffix matches the ACCOUNT-REGION suffix of a bucket or repository name from `cdk bootstrap`. The region must be a literal.
var accountRegionSuffix = lazy.Regexp(`^(?:[0-9]{12}|\$\{AWS::AccountId\})-[a-z]{2,8}(?:-[a-z]+)+-[0-9]+`)

func cannotRedirectError(where string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "asset_not_redirectable",
		Summary: "the template refers to the storage of CDK's bootstrap in a way that can't be redirected", Detail: "near " + where,
		Next: "Refer to assets by what their constructs give, or use the CDK's storage: pass --use-cdk-bootstrap-assets with --direct, or give a control plane the parameter AssetStorage=cdk.",
	}}
}
