// Package wafv2 provisions the web ACLs of AWS WAF through its own API.
package wafv2

import (
	"context"
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("wafv2", errorRules, webACL(), association())
}

var errorRules = []mapped.Refusal{
	{Code: "WAFNonexistentItemException", Is: provider.KindNotFound},
	{Code: "WAFDuplicateItemException", Is: provider.KindAlreadyExists},
	{Code: "WAFAssociatedItemException", Is: provider.KindDependencyViolation},
	{Code: "WAFOptimisticLockException", Is: provider.KindConflict},
	{Code: "WAFUnavailableEntityException", Is: provider.KindPropagation},
	{Code: "WAFInternalErrorException", Is: provider.KindUnavailable},
	{Code: "WAFInvalidParameterException", Is: provider.KindInvalid},
}

func webACL() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::WAFv2::WebACL", Name: "Name", Fixed: "Name Scope",
		Unhandled: map[string]string{"AnalyticsConfig": "newer than the provider"},
		Create:    "CreateWebACL", Get: "GetWebACL", At: "WebACL", List: "ListWebACLs", Items: "WebACLs", Alike: "Name",
		ID: "{.Summary/ARN,.ARN}", Key: mapped.Templates{"Scope": "{Scope}", "ResourceARN": "{id}", "Limit": "100"}, KeyOf: keyOf,
		Attributes: mapped.Templates{"Arn": "{id}", "Id": "{.Id}", "LabelNamespace": "{.LabelNamespace}"},
		Values:     map[string]string{"Capacity": "Capacity"},
		Tags:       mapped.Tagging{Get: "ListTagsForResource", At: "TagInfoForResource/TagList", Add: "TagResource", Remove: "UntagResource"},
		Reading:    reading,
		Verbatim:   "DefaultAction Rules",
	}
	// An update or a delete needs the lock token from a read.
	lock := func(ctx context.Context, c *call, in doc) error {
		out, err := r.Ask(ctx, c, r.Get, nil)
		in["LockToken"] = out["LockToken"]
		return err
	}
	r.Sending = func(ctx context.Context, c *call, in doc) error {
		for _, match := range byteMatches(in["Rules"]) {
			if match[encoded] != nil {
				raw, err := base64.StdEncoding.DecodeString(mapped.Text(match, encoded))
				if err != nil {
					return sdk.Invalid(encoded + " is not in Base64")
				}
				match[encoded] = nil
				match[plain] = string(raw)
			}
		}
		// WAF rejects an empty map.
		if len(mapped.Object(in, "AssociationConfig/RequestBody")) == 0 {
			delete(in, "AssociationConfig")
		}
		if len(mapped.Object(in, "CustomResponseBodies")) == 0 {
			delete(in, "CustomResponseBodies")
		}
		if mapped.Creating(c) {
			return nil
		}
		return lock(ctx, c, in)
	}
	k := r.Kind(r.Update("UpdateWebACL", "AssociationConfig CaptchaConfig ChallengeConfig CustomResponseBodies DataProtectionConfig DefaultAction "+
		"ApplicationConfig Description MonetizationConfig OnSourceDDoSProtectionConfig Rules TokenDomains VisibilityConfig", doc{"Rules": []any{}}))
	k.Delete = func(ctx context.Context, c *call) error {
		in := doc{}
		if err := lock(ctx, c, in); err != nil {
			return err
		}
		return r.Do(ctx, c, "DeleteWebACL", in)
	}
	return k
}

// keyOf extracts the request fields Scope, Name and Id from a web ACL's ARN, such as arn:…:regional/webacl/NAME/ID.
func keyOf(arn string) doc {
	parts := sdk.Models(strings.Split(arn, "/"))
	scope := "REGIONAL"
	if strings.Contains(arn, ":global/") {
		scope = "CLOUDFRONT"
	}
	return doc{"Scope": scope, "Name": mapped.Text(parts, "2"), "Id": mapped.Text(parts, "3")}
}

// A template specifies a rule's search string either as plain text or in Base64.
const plain, encoded = "SearchString", "SearchStringBase64"

func byteMatches(v any) []doc { return statements(v, "ByteMatchStatement") }

// statements returns all WAF rule statements in v that have the given kind, such as "ByteMatchStatement", at any depth.
func statements(v any, kind string) (found []doc) {
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			found = append(found, statements(e, kind)...)
		}
	case doc:
		if match, ok := v[kind].(doc); ok {
			return []doc{match}
		}
		return statements(slices.Collect(maps.Values(v)), kind)
	}
	return found
}

func reading(_ context.Context, c *call, acl doc) error {
	// The schema has "Arn" where the service has "ARN".
	for _, kind := range []string{"IPSet", "RegexPatternSet", "RuleGroup"} {
		for _, reference := range statements(acl["Rules"], kind+"ReferenceStatement") {
			mapped.Move(reference, "ARN", "Arn")
		}
	}
	givenEncoded := map[string]bool{}
	for _, match := range byteMatches(c.Known("Rules")) {
		givenEncoded[mapped.Text(match, encoded)] = true
	}
	for _, match := range byteMatches(acl["Rules"]) {
		text := mapped.Text(match, plain)
		if raw, err := base64.StdEncoding.DecodeString(text); err == nil && utf8.Valid(raw) && !givenEncoded[text] {
			match[plain] = string(raw)
		} else {
			mapped.Move(match, plain, encoded)
		}
	}
	return nil
}

// association provisions a web ACL association. If the protected resource now has a different web ACL, the association counts as already
// deleted. Otherwise, deleting the old association after a replacement would remove the new one.
func association() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::WAFv2::WebACLAssociation", Identity: sdk.ByPut, Fixed: "ResourceArn WebACLArn",
		Create: "AssociateWebACL", Get: "GetWebACLForResource", At: "WebACL", Delete: "DisassociateWebACL",
		ID: "{ResourceArn}|{WebACLArn}", Key: mapped.Templates{"ResourceArn": "{0}", "WebACLArn": "{1}"},
		Reading: func(_ context.Context, c *call, acl doc) error {
			if !strings.HasSuffix(c.PhysicalID, "|"+mapped.Text(acl, "ARN")) {
				return sdk.NotFound("association", c.PhysicalID)
			}
			return nil
		},
	}
	k := r.Kind()
	// WAF may refuse to associate a new web ACL for several minutes. Retry here, because the deploy engine's own retries for eventual
	// consistency end sooner.
	associate := k.Create
	k.Create = func(ctx context.Context, c *call) (string, error) {
		id, err := associate(ctx, c)
		switch {
		case awscall.Code(err) != "WAFUnavailableEntityException":
			return id, err
		case c.Since("unavailable") < 6*time.Minute:
			return "", sdk.ErrWait
		}
		return "", sdk.Broken("the ACL or the resource stays unavailable to WAF", new(err.Error()))
	}
	k.Delete = func(ctx context.Context, c *call) error {
		if _, err := r.Read(ctx, c); err != nil {
			return err
		}
		return r.Do(ctx, c, r.Delete, nil)
	}
	return k
}
