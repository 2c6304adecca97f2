package diff

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// updateWarnings describes the effects of an update that its property changes don't show.
func updateWarnings(c Change, old, desired map[string]any) diag.Diagnostics {
	var diags diag.Diagnostics
	warn := func(property, summary, detail, next string) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: c.LogicalID, Path: "Properties." + property, Summary: summary, Detail: detail, Next: next,
		})
	}
	if kept := keptSettings(c.Type, old, desired); len(kept) > 0 {
		warn(kept[0], c.LogicalID+" keeps its current "+strings.Join(kept, ", "),
			"removing such a setting from the template doesn't reset it in AWS",
			"To change a setting, state the value that you want.")
	}
	if days, _ := text(old["BackupRetentionPeriod"]); c.Type == "AWS::RDS::DBCluster" && days != "" && days != "1" && desired["BackupRetentionPeriod"] == nil {
		warn("BackupRetentionPeriod", c.LogicalID+" will keep its backups for only 1 day",
			"a cluster's BackupRetentionPeriod is reset when it is removed from the template, as in CloudFormation",
			"To keep the older backups, leave BackupRetentionPeriod in the template.")
	}
	parameterGroup := c.Type == "AWS::RDS::DBParameterGroup" || c.Type == "AWS::RDS::DBClusterParameterGroup"
	if parameterGroup && slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return strings.HasPrefix(pc.Path, "Parameters") }) {
		warn("Parameters", "static parameters of "+c.LogicalID+" take effect only after a reboot",
			"RDS applies dynamic parameters at once, and Slipway doesn't reboot the databases that use the group",
			"After the deploy, reboot each database whose parameter group has the status pending-reboot.")
	}
	return diags
}

// keptSettings lists the removed properties that keep their values in AWS.
func keptSettings(typeName string, old, desired map[string]any) []string {
	if protocol, _ := text(desired["Protocol"]); typeName == "AWS::ElasticLoadBalancingV2::Listener" && protocol != "HTTPS" && protocol != "TLS" {
		return nil // A listener loses its TLS settings with the protocol.
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(old)), func(name string) bool {
		return desired[name] != nil || !provider.KeptWhenRemoved(typeName, name, old[name])
	})
}
