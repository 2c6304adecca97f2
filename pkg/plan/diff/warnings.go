package diff

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// updateWarnings warns about side effects of an update that are not apparent from the changed properties.
func updateWarnings(c Change, route provider.Route, old, desired map[string]any) diag.Diagnostics {
	var diags diag.Diagnostics
	warn := func(property, summary, detail, next string) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Code: codes.UpdateSideEffect, LogicalID: c.LogicalID, Path: "Properties." + property,
			Summary: summary, Detail: detail, Next: next,
		})
	}
	if c.ResetByHandler {
		route = provider.RouteCloudControl
	}

	var kept, reset, values []string
	for _, s := range removedSettings(c.Type, route, old, desired) {
		if s.Value == nil {
			kept = append(kept, s.Path)
		} else if value := shownValue(s.Value); value != shownValue(s.Old) {
			reset = append(reset, s.Path)
			values = append(values, s.Path+" to "+value)
		}
	}
	if len(kept) > 0 {
		warn(kept[0], c.LogicalID+" keeps its current "+strings.Join(kept, ", "),
			"removing such a setting from the template doesn't reset it in AWS",
			"To change a setting, state the value that you want.")
	}
	if len(reset) > 0 {
		warn(reset[0], c.LogicalID+" resets "+strings.Join(values, ", "),
			"such a setting is reset when it is removed from the template",
			"To keep a setting, leave it in the template.")
	}
	for _, loss := range c.Losses() {
		warn(loss.Property, "the update of "+c.LogicalID+" "+loss.Summary, "this counts as a destructive change", "")
	}
	needsReboot := resourcetype.Of(c.Type).ParametersNeedReboot
	if needsReboot && slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return strings.HasPrefix(pc.Path, "Parameters") }) {
		warn("Parameters", "static parameters of "+c.LogicalID+" take effect only after a reboot",
			"RDS applies dynamic parameters at once, and Slipway doesn't reboot the databases that use the group",
			"After the deploy, reboot each database whose parameter group has the status pending-reboot.")
	}
	return diags
}

// removedSettings lists the settings that were removed from the template. Each one either keeps its current value in AWS or is reset.
func removedSettings(typeName string, route provider.Route, old, desired map[string]any) []provider.RemovedSetting {
	tlsSettings := resourcetype.Of(typeName).TLSSettings
	if protocol, _ := jsonvalue.FormatScalar(desired["Protocol"]); tlsSettings != nil && protocol != "HTTPS" && protocol != "TLS" {
		// A listener that no longer uses HTTPS or TLS loses its TLS settings anyway, so don't warn about their removal.
		old = collections.Omit(old, tlsSettings...)
	}
	return provider.RemovedSettings(typeName, route, old, desired)
}

// shownValue formats a scalar as plain text, and any other value as JSON.
func shownValue(v any) string {
	switch v.(type) {
	case map[string]any, []any:
		encoded, _ := json.Marshal(v) // On error the result is "", which does not match any default value.
		return string(encoded)
	}
	return fmt.Sprint(v)
}

// Properties returns the sorted names of the top-level properties that have changes.
func (c Change) Properties() []string {
	return collections.SortUnique(collections.Map(c.Changes, PropertyChange.Property))
}
