package resolver

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// versionValue returns the value that an SSM parameter had in the version that a revert returns to. It returns false in any other deploy,
// and for a parameter that the revert itself writes.
func versionValue(req request.Request, s request.Stack, name string) (string, bool) {
	version := s.Restore.Of(s.Name).Version
	if version == nil || slices.Contains(req.Forecast.Written, name) {
		return "", false
	}
	text, ok := version.Outside[restore.SSMKey(name)]
	return text, ok
}

// noteOutside completes f.Outside, which has the SSM parameters, with all other values from outside the stack that are known.
func (f *FactSet) noteOutside(t *template.Template) {
	note := func(key, secretName string, value any) {
		switch digest, secret := f.NoEcho.Digests[secretName]; {
		case !secret:
			f.Outside[key] = runstore.Digest(fmt.Sprintf("%q", value))
		case digest != "" && !f.planned[key]: // A plan does not know every secret of an earlier stack.
			f.Outside[key] = digest
		}
	}
	for name, value := range f.Imports {
		note(exportPhrase+name, intrinsic.ExportPrefix+name, value)
	}
	for key, value := range f.StackOutputs {
		note(outputKeyOf(key), intrinsic.OutputPrefix+key, value)
	}
	for name := range f.clear {
		if declared := t.Parameters[name]; declared != nil {
			if _, ssm := declared.SSMType(); ssm {
				f.Outside["the SSM value of the NoEcho parameter "+name] = f.NoEcho.Digests[name]
			}
		}
	}
	for region, zones := range f.Zones {
		note("the list of Availability Zones in "+region, "", zones)
	}
}

const exportPhrase = "the export "

// outputKeyOf converts an intrinsic.StackOutput.Key to a key of restore.Outside.
func outputKeyOf(key string) string {
	parts := strings.Split(key, "|")
	return "the output " + parts[2] + " of stack " + parts[0] + " in " + strings.Join(slices.Concat(parts[1:2], parts[3:]), " under ")
}

// outputWithRole is the inverse of outputKeyOf, for an output that is read with a role.
func outputWithRole(key string) (o crossstack.Output, ok bool) {
	var role string
	_, err := fmt.Sscanf(key, "the output %s of stack %s in %s under %s", &o.Name, &o.Stack, &o.Region, &role)
	m := roleARN().FindStringSubmatch(role)
	if err != nil || m == nil {
		return o, false
	}
	o.Account = m[1]
	return o, true
}

// Unplanned returns the sorted keys of f.Outside whose values don't come from a stack of the same deployment.
func (f FactSet) Unplanned() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.Outside)), func(key string) bool { return f.planned[key] })
}

// WrittenSSM returns the names of the SSM parameters that the stack reads and an earlier stack of the deployment writes.
func (f FactSet) WrittenSSM() []string {
	var names []string
	for _, key := range slices.Sorted(maps.Keys(f.planned)) {
		if name, ok := strings.CutPrefix(key, restore.SSMKey("")); ok && f.planned[key] {
			names = append(names, name)
		}
	}
	return names
}
