package ec2

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var volumeSettings = []string{"Iops", "MultiAttachEnabled", "Size", "Throughput", "VolumeType"}

func volume() sdk.Kind[*ec2.Client] {
	fixed := strings.Fields("AvailabilityZone AvailabilityZoneId Encrypted KmsKeyId OutpostArn SnapshotId VolumeInitializationRate")
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::Volume", Identity: sdk.ByToken, NeedsMark: true, CreateOnly: fixed, Deadline: 6 * time.Hour,
		Unhandled: sdk.Because(map[string]string{
			"a copy":                             "SourceVolumeId",
			"an attribute with calls of its own": "AutoEnableIO",
			"newer than the provider":            "MultiAvailabilityZoneConfiguration TrimOnAttach",
		}),
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateVolumeInput{ClientToken: c.AttemptToken(), TagSpecifications: tagged(c, types.ResourceTypeVolume)}
			out, err := sdk.Submit(ctx, c.Client.CreateVolume, &in, c.Given(slices.Concat(fixed, volumeSettings)...), nil)
			if err != nil {
				return "", err
			}
			return *out.VolumeId, nil
		},
		Find: volumes().find,
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			switch v, err := volumes().get(ctx, c, c.PhysicalID); {
			case err != nil || v.State == types.VolumeStateCreating:
				return sdk.Usable, err
			case v.State == types.VolumeStateError:
				return sdk.NotYet, sdk.Broken("the volume is in the state error")
			case c.Unfinished != nil && !c.Unfinished.Create:
				return earlierModification(ctx, c)
			}
			return sdk.Settled, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{
			{Properties: volumeSettings, Created: true, Defaults: map[string]any{"MultiAttachEnabled": false, "VolumeType": "gp2"}, Put: putVolume}, tags(),
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			_, properties, err := volumes().read(ctx, c, c.PhysicalID)
			return sdk.Live{Properties: properties, Attributes: map[string]any{"VolumeId": c.PhysicalID}}, err
		},
		Snapshots: true, Prepare: snapshotVolume, Delete: sdk.CallByID((*ec2.Client).DeleteVolume, "VolumeId"),
	}
}

func volumes() listing[types.Volume] {
	return listed("volume", (*ec2.Client).DescribeVolumes,
		func(in *ec2.DescribeVolumesInput, ids []string, filters []types.Filter) {
			in.VolumeIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeVolumesOutput) []types.Volume {
			return slices.DeleteFunc(out.Volumes, func(v types.Volume) bool {
				return v.State == types.VolumeStateDeleting || v.State == types.VolumeStateDeleted
			})
		},
		func(v types.Volume) (string, []types.Tag) { return *v.VolumeId, v.Tags })
}

// putVolume compares the changes with the live volume first, because EC2 allows only a few modifications a day. It finishes when the
// volume has the new values, without waiting for the "optimizing" state to end.
func putVolume(ctx context.Context, c *call) error {
	_, live, err := volumes().read(ctx, c, c.PhysicalID)
	if err != nil {
		return err
	}
	values := c.Changes(volumeSettings...)
	if c.Undoing {
		delete(values, "Size") // A volume can't shrink, so a rollback keeps the current size.
		c.Irreversible("Size")
	}
	maps.DeleteFunc(values, func(name string, v any) bool { return sdk.Text(live[name]) == sdk.Text(v) })
	if len(values) == 0 {
		return nil
	}
	if c.Noted("modified") == "" {
		if values["VolumeType"] != nil {
			// The volume type changes, so send Iops and Throughput even if they are unchanged. Otherwise EC2 would reset them to the new
			// type's defaults.
			maps.Copy(values, c.Given("Iops", "Throughput"))
			omitUnsupported(c, values)
		}
		if _, err := sdk.Submit(ctx, c.Client.ModifyVolume, &ec2.ModifyVolumeInput{VolumeId: &c.PhysicalID}, values, nil); err != nil {
			return err
		}
		c.Note("modified", "yes")
		c.Sent()
		return sdk.ErrWait
	}
	c.Sent()
	out, err := c.Client.DescribeVolumesModifications(ctx, &ec2.DescribeVolumesModificationsInput{VolumeIds: []string{c.PhysicalID}})
	if errorKinds.IsKind(err, provider.KindNotFound) && c.Since("unlisted") < time.Minute {
		return sdk.ErrWait // EC2 returns NotFound for a while after a modification was requested.
	}
	if err != nil {
		return err
	}
	for _, m := range out.VolumesModifications {
		switch m.ModificationState {
		case types.VolumeModificationStateFailed:
			return sdk.Broken("the volume could not be modified", m.StatusMessage)
		case types.VolumeModificationStateModifying:
			return sdk.ErrWait
		}
	}
	return nil
}

// omitUnsupported removes the settings that EC2 rejects for the volume's new type. A revert of drift can have them, because EC2 also returns
// the Iops of a gp2 volume.
func omitUnsupported(c *call, values map[string]any) {
	for _, refused := range resourcetype.HandlersOf(c.Type).Refused {
		if refused.If(values[refused.Path], c.Properties) {
			delete(values, refused.Path)
		}
	}
}

// earlierModification waits for a modification that another operation has requested. If that fails, the volume keeps its old settings.
func earlierModification(ctx context.Context, c *call) (sdk.Level, error) {
	out, err := c.Client.DescribeVolumesModifications(ctx, &ec2.DescribeVolumesModificationsInput{VolumeIds: []string{c.PhysicalID}})
	if err != nil {
		return sdk.Settled, errorKinds.Unless(err, provider.KindNotFound)
	}
	for _, m := range out.VolumesModifications {
		if m.ModificationState == types.VolumeModificationStateModifying {
			return sdk.Usable, nil
		}
	}
	return sdk.Settled, nil
}

// snapshotVolume takes the final snapshot and waits until it is complete. The snapshot's name is stored in a tag.
func snapshotVolume(ctx context.Context, c *call) error {
	if c.FinalSnapshot == "" {
		return nil
	}
	out, err := c.Client.DescribeSnapshots(ctx, &ec2.DescribeSnapshotsInput{Filters: []types.Filter{filter("volume-id", c.PhysicalID), filter("tag:Name", c.FinalSnapshot)}})
	switch {
	case err != nil:
		return err
	case len(out.Snapshots) > 0 && out.Snapshots[0].State == types.SnapshotStateCompleted:
		return nil
	case len(out.Snapshots) > 0 && out.Snapshots[0].State == types.SnapshotStateError:
		return sdk.Broken("the final snapshot has failed, so the volume was not deleted", out.Snapshots[0].StateMessage)
	case len(out.Snapshots) > 0 || c.Noted("snapshot") != "":
		return sdk.ErrWait
	}
	taken, err := c.Client.CreateSnapshot(ctx, &ec2.CreateSnapshotInput{VolumeId: &c.PhysicalID, TagSpecifications: []types.TagSpecification{{
		ResourceType: types.ResourceTypeSnapshot, Tags: sdk.TagList(map[string]string{"Name": c.FinalSnapshot}, tag),
	}}})
	if err != nil {
		return err
	}
	c.Note("snapshot", aws.ToString(taken.SnapshotId))
	return sdk.ErrWait
}
