package planrisk

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Grant is an IAM or security group change in human-readable form. Its values refer to resources by construct path.
type Grant struct {
	// Resource identifies the resource that grants the access, by construct path or else by logical ID.
	Resource string
	diff.Broadening
}

// unknownValue matches the placeholder that diff.Redact writes for a value that is unknown at plan time.
var unknownValue = regexp.MustCompile(`\(known after deploy: ([^()]*)\)`)

// Grants returns the IAM and security group changes of a stack. A value that is unknown until the deploy is written in the CDK's notation,
// such as ${Orders.Arn}.
func Grants(v plan.StackView) []Grant {
	if len(v.Broadened) == 0 {
		return nil
	}
	labels := map[string]string{}
	for _, c := range v.Changes {
		labels[c.LogicalID] = c.Label(c.LogicalID)
	}
	name := func(unknown string) string {
		refs := strings.Split(unknownValue.FindStringSubmatch(unknown)[1], ", ")
		for i, ref := range refs {
			if id, _, _ := strings.Cut(ref, "."); labels[id] != "" {
				refs[i] = labels[id] + ref[len(id):]
			} else {
				refs[i] = ValueSource(ref)
			}
		}
		return "${" + strings.Join(refs, ", ") + "}"
	}
	var grants []Grant
	for _, b := range v.Broadened {
		for _, text := range []*string{&b.Allows, &b.To, &b.On, &b.If, &b.Holder} {
			*text = unknownValue.ReplaceAllStringFunc(*text, name)
		}
		grants = append(grants, Grant{cmp.Or(labels[b.LogicalID], b.LogicalID), b})
	}
	return grants
}

// ValueSource turns a plan's reference to another stack's value into readable text. "export:Name" becomes "export Name", and
// "output:Stack|Region|Name" becomes "output Name of stack Stack".
func ValueSource(ref string) string {
	if name, ok := strings.CutPrefix(ref, intrinsic.ExportPrefix); ok {
		return "export " + name
	}
	if key, ok := strings.CutPrefix(ref, intrinsic.OutputPrefix); ok {
		if parts := strings.Split(key, "|"); len(parts) >= 3 {
			return "output " + parts[2] + " of stack " + parts[0]
		}
	}
	return ref
}
