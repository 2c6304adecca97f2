package bridge

import (
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
)

// context returns the condition keys that AWS sets on every request of a role.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
func (c caller) context(r *http.Request, now time.Time) map[string][]string {
	out := map[string][]string{
		"aws:SecureTransport":       {"true"},
		"aws:CurrentTime":           {now.UTC().Format(time.RFC3339)},
		"aws:EpochTime":             {strconv.FormatInt(now.Unix(), 10)},
		"aws:PrincipalArn":          {c.role},
		"aws:PrincipalType":         {"AssumedRole"},
		"aws:PrincipalIsAWSService": {"false"},
		"aws:ViaAWSService":         {"false"},
		"aws:UserAgent":             {r.UserAgent()},
	}
	if role, err := arn.Parse(c.role); err == nil {
		out["aws:PrincipalAccount"] = []string{role.AccountID}
	}
	if s, ok := calls.SignatureOf(r); ok {
		out["aws:RequestedRegion"] = []string{s.Region}
	}
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		out["aws:SourceIp"] = []string{host}
	}
	if c.userID != "" {
		out["aws:userid"] = []string{c.userID}
	}
	if c.sourceIdentity != "" {
		out["aws:SourceIdentity"] = []string{c.sourceIdentity}
		out["sts:SourceIdentity"] = []string{c.sourceIdentity}
	}
	for key, value := range c.tags {
		out["aws:PrincipalTag/"+key] = []string{value}
	}
	return out
}

// assumeRoleContext returns the condition keys of a request to assume a role.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_iam-condition-keys.html
func assumeRoleContext(form url.Values) map[string][]string {
	out := map[string][]string{}
	for parameter, key := range map[string]string{"ExternalId": "sts:ExternalId", "RoleSessionName": "sts:RoleSessionName", "SourceIdentity": "sts:SourceIdentity"} {
		if form.Has(parameter) {
			out[key] = []string{form.Get(parameter)}
		}
	}
	tags := sessionTags(form)
	for key, value := range tags {
		out["aws:RequestTag/"+key] = []string{value}
	}
	if len(tags) > 0 {
		out["aws:TagKeys"] = slices.Sorted(maps.Keys(tags))
	}
	return out
}

// sessionTags returns the session tags of an AssumeRole request.
func sessionTags(form url.Values) map[string]string {
	tags := map[string]string{}
	for i := 1; ; i++ {
		at := "Tags.member." + strconv.Itoa(i)
		if !form.Has(at + ".Key") {
			return tags
		}
		tags[form.Get(at+".Key")] = form.Get(at + ".Value")
	}
}
