package secrets

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/scalar"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// KeptPrefix begins the name of a parameter that has no value in this run, among what an unknown value
// waits for.
const KeptPrefix = "parameter:"

// NoEcho is what a run knows of a stack's NoEcho parameters, and of the secrets that it reads of other stacks. The values
// themselves are only in memory and in the run vault.
type NoEcho struct {
	// Handle is where the vault has the bound values, by name.
	Handle string `json:"handle,omitempty"`
	// Kept are the parameters that were given no value now and had one before: what derives from them stays.
	Kept []string `json:"kept,omitempty"`
	// Digests are keyed digests of every value, kept ones included; Recorded those that the sidecar will hold:
	// of values that were given, now or before, and did not come from a Default.
	Digests  map[string]string `json:"digests,omitempty"`
	Recorded map[string]string `json:"recorded,omitempty"`
	// Conditions are the conditions that depend on them, as the sidecar will hold them.
	Conditions map[string]RecordedCondition `json:"conditions,omitempty"`
}

func (n NoEcho) Keeps(parameter string) bool { return slices.Contains(n.Kept, parameter) }

// RecordedCondition is the outcome of a condition that depends on a NoEcho parameter: what a later deploy without
// the value goes by. Basis is a digest of everything else that the condition depends on.
type RecordedCondition struct {
	Value bool   `json:"value"`
	Basis string `json:"basis"`
}

// DivideParameters divides the values that a stack is given into those that may be stored and those that may not: of
// NoEcho parameters, and of parameters that the template does not declare. The planner refuses the latter; until then
// they may be secrets.
func DivideParameters(source []byte, values map[string]string) (plain, secret map[string]string, err error) {
	if len(values) == 0 {
		return nil, nil, nil
	}
	t, err := template.Parse(source)
	if err != nil {
		return nil, nil, err
	}
	for name, v := range values {
		into := &secret
		if p := t.Parameters[name]; p != nil && !p.NoEcho {
			into = &plain
		}
		if *into == nil {
			*into = map[string]string{}
		}
		(*into)[name] = v
	}
	return plain, secret, nil
}

// SealParameters divides the values that a stack is given: those of NoEcho parameters go into the vault of the
// root run, and only their handles come back. A plane calls it before it stores a request.
func SealParameters(ctx context.Context, vault *secret.Vault, root string, source []byte, values map[string]string) (plain, handles map[string]string, err error) {
	plain, hidden, err := DivideParameters(source, values)
	if err != nil || len(hidden) == 0 {
		return plain, nil, err
	}
	if vault == nil {
		return nil, nil, ErrNoVault
	}
	handles = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		if handles[name], err = vault.Put(ctx, root, hidden[name]); err != nil {
			return nil, nil, err
		}
	}
	return plain, handles, nil
}

// SealDefaults takes the Defaults of NoEcho parameters out of a template, so that it may be stored, and puts them into the
// vault of the root run. That of an SSM parameter stays: it is a name. The rest of the template need not be right: the plan
// refuses it, and people read there what is wrong.
func SealDefaults(ctx context.Context, vault *secret.Vault, root string, source []byte) (body []byte, handles map[string]string, err error) {
	var sections, declared map[string]json.RawMessage
	if !bytes.Contains(source, []byte(`"NoEcho"`)) || json.Unmarshal(source, &sections) != nil || json.Unmarshal(sections["Parameters"], &declared) != nil {
		return source, nil, nil
	}
	changed := false
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		var p map[string]any
		if format.Unmarshal(declared[name], &p) != nil || p["Default"] == nil {
			continue
		}
		noEcho, _ := scalar.Text(p["NoEcho"])
		typeName, _ := p["Type"].(string)
		if _, ssm := (&template.Parameter{Type: typeName}).SSMType(); ssm || !strings.EqualFold(noEcho, "true") {
			continue
		}
		if vault == nil {
			return nil, nil, ErrNoVault
		}
		if _, ok := scalar.Text(p["Default"]); !ok {
			p["Default"] = secret.Masked(p["Default"]) // it is refused for what it is
		} else {
			if handles == nil {
				handles = map[string]string{}
			}
			if handles[name], err = vault.Put(ctx, root, p["Default"]); err != nil {
				return nil, nil, err
			}
			delete(p, "Default")
		}
		if declared[name], err = format.Marshal(p); err != nil {
			return nil, nil, err
		}
		changed = true
	}
	if !changed {
		return source, nil, nil
	}
	if sections["Parameters"], err = format.Marshal(declared); err != nil {
		return nil, nil, err
	}
	body, err = format.Marshal(sections)
	return body, handles, err
}
