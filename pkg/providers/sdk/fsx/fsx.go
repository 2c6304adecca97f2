// Package fsx provisions file systems of Amazon FSx for Lustre, the kind that the CDK has a construct for.
package fsx

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/fsx"
	"github.com/aws/aws-sdk-go-v2/service/fsx/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*fsx.Client]

const (
	lustre = "LustreConfiguration"
	// requested is the key under which an operation remembers, between polls, that it has requested an update of the file system (see
	// Call.Note).
	requested = "requested"
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("fsx", fsx.NewFromConfig, errorKinds, fileSystem())
}

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:      "FileSystemNotFound",
	provider.KindTokenConflict: "IncompatibleParameterError",
	provider.KindInvalid:       "BadRequest InvalidExportPath InvalidImportPath InvalidNetworkSettings InvalidPerUnitStorageThroughput MissingFileSystemConfiguration",
})

var (
	createOnly = strings.Fields("BackupId FileSystemType KmsKeyId SecurityGroupIds SubnetIds")
	settings   = []string{"FileSystemTypeVersion", "StorageCapacity", "StorageType", "NetworkType", lustre}
)

func fileSystem() sdk.Kind[*fsx.Client] {
	k := sdk.Kind[*fsx.Client]{
		Type: "AWS::FSx::FileSystem", Identity: sdk.ByMark, CreateOnly: createOnly, Deadline: 8 * time.Hour,
		Unhandled: sdk.Because(map[string]string{"not FSx for Lustre": "OntapConfiguration OpenZFSConfiguration WindowsConfiguration"}),
		Create:    create, Find: find, Stable: stable, Read: read, Gone: sdk.UntilNotFound(get),
		CheckUpdate: func(c *call) error {
			return sdk.Into(map[string]any{lustre: lustreChanges(c)}, &fsx.UpdateFileSystemInput{}, nil)
		},
		Delete: func(ctx context.Context, c *call) error {
			system, err := get(ctx, c)
			switch {
			case err != nil || system.Lifecycle == types.FileSystemLifecycleDeleting:
				return err
			case system.Lifecycle == types.FileSystemLifecycleCreating:
				return sdk.ErrWait
			}
			return sdk.Err(c.Client.DeleteFileSystem(ctx, &fsx.DeleteFileSystemInput{FileSystemId: &c.PhysicalID}))
		},
	}
	// Each setting is sent in a separate update, after the previous update has finished.
	for _, name := range settings {
		k.Facets = append(k.Facets, sdk.Facet[*fsx.Client]{
			Properties: []string{name}, Created: true, Put: func(ctx context.Context, c *call) error { return put(ctx, c, name) },
		})
	}
	k.Facets = append(k.Facets, sdk.TagsBy((*fsx.Client).TagResource, (*fsx.Client).UntagResource, "ResourceARN", func(c *call) *string {
		return new(strings.Join([]string{"arn", sdk.Partition(c.Region), "fsx", c.Region, c.Account, "file-system/" + c.PhysicalID}, ":"))
	}))
	return k
}

func create(ctx context.Context, c *call) (string, error) {
	values := c.Given(slices.Concat(createOnly, settings)...)
	values["Tags"] = sdk.TagModel(c.Tags())
	values["ClientRequestToken"] = *c.AttemptToken()
	var out any
	var err error
	if c.Text("BackupId") != "" {
		delete(values, "FileSystemType") // The backup determines the file system type.
		out, err = sdk.Submit(ctx, c.Client.CreateFileSystemFromBackup, &fsx.CreateFileSystemFromBackupInput{}, values, nil)
	} else {
		delete(values, "BackupId")
		out, err = sdk.Submit(ctx, c.Client.CreateFileSystem, &fsx.CreateFileSystemInput{}, values, nil)
	}
	return sdk.Text(sdk.Dig(sdk.Tree(out), "FileSystem/FileSystemId")), err
}

func find(ctx context.Context, c *call) (sdk.Found, error) {
	for pages := fsx.NewDescribeFileSystemsPaginator(c.Client, &fsx.DescribeFileSystemsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, system := range page.FileSystems {
			tags := sdk.TagMap(system.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })
			if tags[sdk.MarkKey] == c.Mark() && system.Lifecycle != types.FileSystemLifecycleDeleting {
				return sdk.Found{ID: aws.ToString(system.FileSystemId)}, nil
			}
		}
	}
	return sdk.Found{}, nil
}

func get(ctx context.Context, c *call) (*types.FileSystem, error) {
	out, err := c.Client.DescribeFileSystems(ctx, &fsx.DescribeFileSystemsInput{FileSystemIds: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.FileSystems, "file system", c.PhysicalID)
}

// lastUpdate returns the administrative action for a file system's newest update. FSx accepts an update immediately, and reports the
// outcome in that action.
func lastUpdate(system *types.FileSystem) (last types.AdministrativeAction) {
	for _, action := range system.AdministrativeActions {
		if action.AdministrativeActionType == types.AdministrativeActionTypeFileSystemUpdate && !aws.ToTime(action.RequestTime).Before(aws.ToTime(last.RequestTime)) {
			last = action
		}
	}
	return last
}

func busy(system *types.FileSystem) bool {
	update := lastUpdate(system).Status
	return system.Lifecycle == types.FileSystemLifecycleCreating || system.Lifecycle == types.FileSystemLifecycleUpdating ||
		update == types.StatusPending || update == types.StatusInProgress
}

// failure returns an error if the file system or the requested update has failed.
func failure(c *call, system *types.FileSystem) error {
	if update := lastUpdate(system); c.Noted(requested) != "" && update.Status == types.StatusFailed {
		return sdk.Broken("the update of the file system failed", cmp.Or(update.FailureDetails, &types.AdministrativeActionFailureDetails{}).Message)
	}
	misconfigured := strings.HasPrefix(string(system.Lifecycle), string(types.FileSystemLifecycleMisconfigured))
	if system.Lifecycle == types.FileSystemLifecycleFailed || misconfigured && c.NeverStable() {
		return sdk.Broken("the file system is "+string(system.Lifecycle), cmp.Or(system.FailureDetails, &types.FileSystemFailureDetails{}).Message)
	}
	return nil
}

func stable(ctx context.Context, c *call) (sdk.Level, error) {
	system, err := get(ctx, c)
	if err != nil || busy(system) {
		return sdk.Usable, err
	}
	return sdk.Settled, failure(c, system)
}

// lustreChanges returns the fields of LustreConfiguration that differ. A field that is removed keeps its value.
func lustreChanges(c *call) map[string]any {
	before := sdk.Filled(c.Previous[lustre], nil)
	changes := sdk.Filled(c.Properties[lustre], nil)
	maps.DeleteFunc(changes, func(name string, v any) bool { return sdk.Same(c.Type, "", before[name], v) })
	return changes
}

// put updates one setting, unless the file system has the value already: FSx rejects an update that changes nothing.
func put(ctx context.Context, c *call, name string) error {
	system, err := get(ctx, c)
	if err != nil || busy(system) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	if err := failure(c, system); err != nil {
		return err
	}
	value := c.Properties[name]
	live := model(c, system).Properties[name]
	if name == lustre {
		value = lustreChanges(c)
	}
	if name == "FileSystemTypeVersion" && c.Undoing {
		c.Irreversible(name)
		return nil // Lustre can't be downgraded, so a rollback keeps the newer version.
	}
	// Storage can't shrink, so a rollback keeps the larger size.
	size, _ := strconv.Atoi(c.Text("StorageCapacity"))
	grown := name == "StorageCapacity" && c.Undoing && size < int(aws.ToInt32(system.StorageCapacity))
	if grown {
		c.Irreversible(name)
		return nil
	}
	if value == nil || sdk.Text(value) == "{}" || sdk.Covers(c.Type, name, live, value) {
		return nil
	}
	c.Note(requested, "yes")
	return sdk.Err(sdk.Submit(ctx, c.Client.UpdateFileSystem, &fsx.UpdateFileSystemInput{FileSystemId: &c.PhysicalID}, map[string]any{name: value}, nil))
}

func model(c *call, system *types.FileSystem) sdk.Live {
	more := map[string]any{}
	if configuration := system.LustreConfiguration; configuration != nil {
		// The API nests the data repository's fields in DataRepositoryConfiguration, but a template has them directly under
		// LustreConfiguration.
		more[lustre] = sdk.Filled(sdk.Tree(configuration), sdk.Tree(configuration.DataRepositoryConfiguration))
	}
	return sdk.View{Attributes: map[string]string{
		"DNSName": "DNSName", "Id": "FileSystemId", "LustreMountName": lustre + "/MountName", "ResourceARN": "ResourceARN",
	}}.Of(c.Type, system, more)
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	system, err := get(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	return model(c, system), nil
}
