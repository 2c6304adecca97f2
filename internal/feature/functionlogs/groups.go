package functionlogs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Groups returns the log groups of the Lambda functions in a deployed stack and its nested stacks. The result maps each group's name to a
// display label, which is the function's resource address. If several functions write to the group, the label is the group's name.
func Groups(ctx context.Context, states stackstate.Bucket, at runlog.StateAddress) (map[string]string, error) {
	groups := map[string]string{}
	return groups, addGroups(ctx, groups, states, at, at.Name)
}

func addGroups(ctx context.Context, groups map[string]string, states stackstate.Bucket, at runlog.StateAddress, path string) error {
	rec, _, err := states.Of(at).Load(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("looking for the functions of stack %s: %w", at.Name, err)
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		switch r := rec.Resources[id]; {
		case resourcetype.IsStack(r.ResourceType):
			if err := addGroups(ctx, groups, states, at.Named(state.NestedStackName(at.Name, id)), path+"/"+id); err != nil {
				return err
			}
		case resourcetype.Of(r.ResourceType).IsFunction:
			// https://docs.aws.amazon.com/lambda/latest/dg/monitoring-cloudwatchlogs-loggroups.html
			config, _ := r.Properties["LoggingConfig"].(map[string]any)
			custom, _ := config["LogGroup"].(string)
			name := cmp.Or(custom, "/aws/lambda/"+r.PhysicalID)
			label := path + "/" + id
			if groups[name] != "" {
				label = name
			}
			groups[name] = label
		}
	}
	return nil
}
