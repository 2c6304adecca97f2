package efs

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// fileSystem returns the provider for file systems. The CreationToken is a hash that identifies the operation (Call.Mark). The token can be
// reused once the file system is deleted.
func fileSystem() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::EFS::FileSystem", Identity: sdk.ByToken, Fixed: "AvailabilityZoneName Encrypted KmsKeyId PerformanceMode",
		Create: "CreateFileSystem", Get: "DescribeFileSystems", At: "FileSystems/0", Delete: "DeleteFileSystem",
		ID: "{.FileSystemId}", Key: mapped.Templates{"FileSystemId": "{id}", "ResourceId": "{id}"},
		Attributes: mapped.Templates{"FileSystemId": "{id}", "Arn": "{.FileSystemArn}"}, Tags: tagging("FileSystemTags"),
		Unhandled: mapped.Unhandled("FileSystemProtection ReplicationConfiguration", "replication"),
		Sending: func(_ context.Context, c *mapped.Call, in mapped.Doc) error {
			mapped.Move(in, "FileSystemTags", "Tags")
			in["CreationToken"] = c.Mark()
			return nil
		},
	}
	r.Reading = func(ctx context.Context, c *mapped.Call, live mapped.Doc) error {
		delete(live, "FileSystemProtection")
		err := cmp.Or(
			r.Also(ctx, c, live, "BackupPolicy", "DescribeBackupPolicy", "BackupPolicy"),
			r.Also(ctx, c, live, "FileSystemPolicy", "DescribeFileSystemPolicy", "Policy"),
			r.Also(ctx, c, live, "LifecyclePolicies", "DescribeLifecycleConfiguration", "LifecyclePolicies"),
		)
		live["BackupPolicy"] = mapped.Doc{"Status": strings.Replace(mapped.Text(live, "BackupPolicy/Status"), "ABLING", "ABLED", 1)}
		return err
	}
	throughput := []string{"ProvisionedThroughputInMibps", "ThroughputMode"}
	k := withLifecycle(r, sdk.NotYet,
		mapped.Facet{Properties: throughput, Created: true, Settle: true, Put: func(ctx context.Context, c *mapped.Call) error {
			in := c.Given(throughput...)
			for _, name := range throughput {
				if c.Removed(name) && c.Former[name] != nil {
					in[name] = c.Former[name] // A rollback restores what it read before the update.
				}
			}
			in["ThroughputMode"] = throughputMode(in)

			// Read the live settings first, because the service rejects an update that changes nothing.
			live, err := r.Describe(ctx, c)
			if err != nil || provisioned(live) == provisioned(in) && live["ThroughputMode"] == in["ThroughputMode"] {
				return err
			}
			return r.Do(ctx, c, "UpdateFileSystem", in)
		}},
		mapped.Facet{Properties: []string{"LifecyclePolicies"}, Defaults: mapped.Doc{"LifecyclePolicies": []any{}}, Put: r.Step("PutLifecycleConfiguration", "LifecyclePolicies")},
		mapped.Facet{Properties: []string{"BackupPolicy"}, Defaults: mapped.Doc{"BackupPolicy": mapped.Doc{"Status": "DISABLED"}}, Put: r.Step("PutBackupPolicy", "BackupPolicy")},
		mapped.After("BypassPolicyLockoutSafetyCheck FileSystemPolicy", func(ctx context.Context, c *mapped.Call) error {
			in := c.Given("BypassPolicyLockoutSafetyCheck")
			if in["Policy"] = c.Properties["FileSystemPolicy"]; in["Policy"] != nil {
				return r.Do(ctx, c, "PutFileSystemPolicy", in)
			}
			if !c.Removed("FileSystemPolicy") {
				return nil
			}
			return mapped.Absent(r.Do(ctx, c, "DeleteFileSystemPolicy", nil))
		}),
	)
	k.Find = func(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
		out, err := r.Ask(ctx, c, r.Get, mapped.Doc{"CreationToken": c.Mark()})
		if err != nil {
			return sdk.Found{}, err
		}
		own := item(mapped.List(out, "FileSystems"), "CreationToken", c.Mark())
		return unlessDeleting(own, sdk.Found{ID: mapped.Text(own, "FileSystemId")})
	}
	return k
}

// throughputMode returns the mode that an update of the throughput sets. If the template has no mode, CloudFormation keeps a provisioned
// throughput for as long as the template has its amount, and otherwise returns to bursting.
// https://github.com/go-to-k/cdkd/blob/8bc09e9d/src/provisioning/providers/efs/file-system.ts
func throughputMode(in mapped.Doc) string {
	switch {
	case in["ThroughputMode"] != nil:
		return sdk.Text(in["ThroughputMode"])
	case in["ProvisionedThroughputInMibps"] != nil:
		return "provisioned"
	}
	return "bursting"
}

// provisioned returns a file system's provisioned throughput in MiB/s, or 0 in the other throughput modes.
func provisioned(of mapped.Doc) float64 {
	n, _ := strconv.ParseFloat(mapped.Text(of, "ProvisionedThroughputInMibps"), 64)
	return n
}
