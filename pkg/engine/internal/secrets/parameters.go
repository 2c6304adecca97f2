package secrets

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// KeptPrefix marks a parameter that has no value in this run. It precedes the parameter's name in the Refs of an intrinsic.Unknown.
const KeptPrefix = "parameter:"

// NoEcho is what a run knows about a stack's NoEcho parameters, and about the secrets that the stack reads from other stacks. It may be
// stored, because the values themselves are only in memory and in the run vault.
type NoEcho struct {
	// EntryID identifies the vault entry that has the values, by name.
	EntryID string `json:"handle,omitempty"`
	// Kept lists the secrets that had a value in an earlier deploy and have none in this run. The properties that derive from them stay
	// unchanged.
	Kept []string `json:"kept,omitempty"`
	// Digests has a keyed digest of every value, including the kept ones. Recorded has the digests that will be saved in the sidecar: those
	// of the values that were given, now or earlier, and did not come from a Default.
	Digests  map[string]string `json:"digests,omitempty"`
	Recorded map[string]string `json:"recorded,omitempty"`
	// Conditions has the conditions that depend on NoEcho parameters, as they will be saved in the sidecar.
	Conditions map[string]state.RecordedCondition `json:"conditions,omitempty"`
}

// Keeps reports whether a parameter is kept, which means that this run does not have its value.
func (n NoEcho) Keeps(parameter string) bool { return slices.Contains(n.Kept, parameter) }

// DivideParameters splits a stack's parameter values into those that may be stored and those that are secret. The value of a parameter that
// the template does not declare counts as secret: the planner will reject it, but it must not be stored until then.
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

// SealParameters puts the secret parameter values into the vault of the root run. It returns the other values, and the vault entry IDs of the
// secret ones. It must be called before a request is stored.
func SealParameters(ctx context.Context, vault *secret.Vault, root string, source []byte, values map[string]string) (plain, entryIDs map[string]string, err error) {
	plain, hidden, err := DivideParameters(source, values)
	if err != nil || len(hidden) == 0 {
		return plain, nil, err
	}
	if vault == nil {
		return nil, nil, ErrNoVault
	}
	entryIDs = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		if entryIDs[name], err = vault.Put(ctx, root, hidden[name]); err != nil {
			return nil, nil, err
		}
	}
	return plain, entryIDs, nil
}

// SealDefaults moves the Defaults of NoEcho parameters from a template into the vault of the root run, so that the template may be stored.
// The Default of a parameter of an SSM type stays, because it is only a name. SealDefaults does not validate the template. The planner
// does, and reports the problems with the plan.
func SealDefaults(ctx context.Context, vault *secret.Vault, root string, source []byte) (body []byte, entryIDs map[string]string, err error) {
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
		noEcho, _ := jsonvalue.ScalarText(p["NoEcho"])
		typeName, _ := p["Type"].(string)
		if _, ssm := (&template.Parameter{Type: typeName}).SSMType(); ssm || !strings.EqualFold(noEcho, "true") {
			continue
		}
		if vault == nil {
			return nil, nil, ErrNoVault
		}
		if _, ok := jsonvalue.ScalarText(p["Default"]); !ok {
			p["Default"] = secret.Masked(p["Default"]) // the planner rejects a Default that is not a scalar
		} else {
			if entryIDs == nil {
				entryIDs = map[string]string{}
			}
			if entryIDs[name], err = vault.Put(ctx, root, p["Default"]); err != nil {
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
	return body, entryIDs, err
}
