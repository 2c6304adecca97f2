package diff

import (
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// withholding decides which stored outputs to hide, because an older tool may have stored a resolved secret in plaintext.
type withholding struct {
	record map[string]any
	// all is true if the state was written by a tool that stores plaintext secrets, so that any stored value may be a secret.
	all bool
	// declared has the output and export names that are still in the template. If it is not nil, the stored values of all others are hidden.
	declared map[string]bool
}

// withhold looks for two signs that the state contains plaintext secrets:
//
//   - The template defines an output as a dynamic reference to a secret, but the state has plaintext for that output. Conditions are
//     ignored in this check. All stored outputs are then hidden.
//   - The template refers to a secret, but no stored output does. The outputs that the template no longer declares are then hidden,
//     because they may have been secrets.
func (o *outputs) withhold() withholding {
	w := withholding{}
	if o.in.Record == nil {
		return w
	}
	w.record = o.in.Record.Outputs
	declared := map[string]bool{}
	secrets := false
	for name, out := range o.in.Template.Outputs {
		keys := []string{name}
		if alias, literal := out.ExportName.(string); literal {
			keys = append(keys, alias)
		}
		secret := secretExpression(out.Value)
		secrets = secrets || secret
		for _, key := range keys {
			declared[key] = true
			if was, had := w.record[key]; had && (secret || secretExpression(o.set.Values[key])) && isPlaintext(was) {
				w.all = true
			}
		}
	}
	if !secrets {
		for _, r := range o.in.Template.Resources {
			if secretExpression(r.Properties) {
				secrets = true
				break
			}
		}
	}
	for _, was := range w.record {
		secrets = secrets && !secretExpression(was)
	}
	if secrets {
		for key := range o.set.Values {
			declared[key] = true
		}
		w.declared = declared
	}
	return w
}

// hides reports whether the stored value of an output or export must be hidden from the user.
func (w withholding) hides(key string) bool {
	return isPlaintext(w.record[key]) && (w.all || w.declared != nil && !w.declared[key])
}

func isPlaintext(recorded any) bool { return recorded != Mask && !secretExpression(recorded) }

// secretExpression reports whether a value contains a dynamic reference to a secret. A plain {{resolve:ssm:…}} does not count, because only
// {{resolve:ssm-secure:…}} can read a SecureString
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/dynamic-references.html).
func secretExpression(v any) bool {
	return jsonvalue.Contains(v, dynamicReference+"secretsmanager:") || jsonvalue.Contains(v, dynamicReference+"ssm-secure:")
}
