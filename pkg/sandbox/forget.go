package sandbox

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// This file has what AWS forgets with a resource, apart from the rules "owns" of relations.txt. None of it comes back when a resource of the
// same name is created.

// attachment is a resource that AWS deletes with another one, which it names in a way that no schema describes.
type attachment struct {
	typeName, path string
	// value returns what the attachment has at its path.
	value func(owner resourceRow) string
}

// attachments is keyed by the type of the deleted resource.
var attachments = map[string][]attachment{
	// https://github.com/hashicorp/terraform-provider-aws/issues/9473
	"AWS::ECS::Service": {
		{"AWS::ApplicationAutoScaling::ScalableTarget", "ResourceId", serviceResourceID},
		{"AWS::ApplicationAutoScaling::ScalingPolicy", "ResourceId", serviceResourceID},
	},
	// An alias or a stream has its resource policy as an attribute.
	"AWS::Lambda::Alias":   {{"AWS::Lambda::Permission", "FunctionName", attribute("AliasArn")}},
	"AWS::Kinesis::Stream": {{"AWS::Kinesis::ResourcePolicy", "ResourceArn", attribute("Arn")}},
	// A stage has its web ACL as the attribute webAclArn.
	"AWS::ApiGateway::Stage": {{"AWS::WAFv2::WebACLAssociation", "ResourceArn", stageARN}},
}

func attribute(path string) func(resourceRow) string {
	return func(r resourceRow) string { return getString(r.model, path) }
}

// serviceResourceID returns "service/CLUSTER/NAME", which ends the ARN of a service.
func serviceResourceID(r resourceRow) string {
	arn := getString(r.model, "ServiceArn")
	return arn[strings.LastIndexByte(arn, ':')+1:]
}

// stageARN returns the end of a stage's ARN.
func stageARN(r resourceRow) string {
	return "/restapis/" + getString(r.model, "RestApiId") + "/stages/" + getString(r.model, "StageName")
}

// attached returns the attachments of a resource.
func (d *deletion) attached(owner resourceRow) (found []resourceRow, _ error) {
	for _, a := range attachments[owner.typeName] {
		value := a.value(owner)
		if value == "" {
			continue
		}
		var candidates []resourceRow
		err := d.o.tx.rows(`SELECT `+resourceColumns+` FROM resources WHERE type = ? AND account = ? AND region = ? AND instr(model, ?) > 0`,
			[]any{a.typeName, owner.account, owner.region, value}, scanAll(&candidates))
		if err != nil {
			return nil, err
		}
		for _, r := range candidates {
			if named := getString(r.model, a.path); named == value || strings.HasSuffix(named, ":"+value) {
				found = append(found, r)
			}
		}
	}
	return found, nil
}

// overwriteAssociation removes the web ACL that the target of a new association has had. A resource can have only one.
func (o *operation) overwriteAssociation(created *resourceRow) error {
	if o.typeName != "AWS::WAFv2::WebACLAssociation" {
		return nil
	}

	var earlier []resourceRow
	err := o.tx.rows(`SELECT `+resourceColumns+` FROM resources WHERE type = ? AND account = ? AND json_extract(model, '$.ResourceArn') = ?`,
		[]any{o.typeName, o.caller.Account, getString(created.model, "ResourceArn")}, scanAll(&earlier))
	if err != nil {
		return err
	}
	for _, r := range earlier {
		if err := drop(o.tx, r.id); err != nil {
			return err
		}
	}
	return nil
}

// uniqueID returns the unique ID of a role or a user, and "" for any other resource.
func uniqueID(r resourceRow) string {
	switch r.typeName {
	case "AWS::IAM::Role":
		return getString(r.model, "RoleId")
	case "AWS::IAM::User": // Its schema has no attribute for the ID.
		sum := sha256.Sum256(fmt.Append(nil, r.id, r.createdAt, r.identifier))
		return "AIDA" + base32.StdEncoding.EncodeToString(sum[:])[:17]
	}
	return ""
}

// forgetPrincipal makes the policies that name a deleted role or user show its unique ID. IAM stores a principal as that ID, and can no
// longer map it back to an ARN (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html#principal-roles).
func forgetPrincipal(tx *tx, id int64) error {
	var deleted, holders []resourceRow
	err := tx.rows(`SELECT `+resourceColumns+` FROM resources WHERE id = ? AND type IN ('AWS::IAM::Role', 'AWS::IAM::User')`, []any{id}, scanAll(&deleted))
	if err != nil || len(deleted) == 0 {
		return err
	}
	arn := getString(deleted[0].model, "Arn")
	err = tx.rows(`SELECT `+resourceColumns+` FROM resources WHERE instr(model, ?) > 0 AND instr(model, 'Principal') > 0`, []any{arn}, scanAll(&holders))
	if err != nil {
		return err
	}
	p := deletedPrincipal{arn: arn, id: uniqueID(deleted[0])}
	for _, r := range holders {
		var model any = r.model
		if r.typeName == "AWS::Lambda::Permission" { // It is one statement of the function's policy.
			r.model["Principal"] = p.replace(r.model["Principal"])
		} else {
			model = p.inPolicies(model)
		}
		if err := tx.exec(`UPDATE resources SET model = ? WHERE id = ?`, encode(model), r.id); err != nil {
			return err
		}
	}
	return nil
}

type deletedPrincipal struct{ arn, id string }

// inPolicies replaces the ARN in the Principal of each policy statement within v. A policy may be an object or JSON text.
func (p deletedPrincipal) inPolicies(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key, inner := range v {
			if v["Effect"] != nil && (key == "Principal" || key == "NotPrincipal") {
				v[key] = p.replace(inner)
			} else {
				v[key] = p.inPolicies(inner)
			}
		}
	case []any:
		for i, item := range v {
			v[i] = p.inPolicies(item)
		}
	case string:
		var document map[string]any
		if strings.Contains(v, strconv.Quote(p.arn)) && format.Unmarshal([]byte(v), &document) == nil {
			if was := encode(document); encode(p.inPolicies(document)) != was {
				return encode(document)
			}
		}
	}
	return v
}

// replace replaces the ARN within the value of a Principal.
func (p deletedPrincipal) replace(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if v["AWS"] != nil {
			v["AWS"] = p.replace(v["AWS"])
		}
	case []any:
		for i, item := range v {
			v[i] = p.replace(item)
		}
	case string:
		if v == p.arn {
			return p.id
		}
	}
	return v
}
