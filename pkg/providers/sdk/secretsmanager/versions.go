package secretsmanager

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The ID of a version that an update writes is "slipway-{revision}-{hash of the version that it replaces}-{mark}". The write and its
// record are thus one request, and a rollback finds the earlier version even if the update has ended without a result.

const stageCurrent = "AWSCURRENT"

func shortHash(id string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(id))) }

func currentVersion(stages map[string][]string) string {
	for id, labels := range stages {
		if slices.Contains(labels, stageCurrent) {
			return id
		}
	}
	return ""
}

// nextVersion returns the same ID in every attempt of an update.
func nextVersion(c *call, stages map[string][]string) string {
	for id := range stages {
		if strings.HasSuffix(id, c.Mark()) {
			return id
		}
	}
	return fmt.Sprintf("slipway-%d-%s-%s", c.Revision.Next, shortHash(currentVersion(stages)), c.Mark())
}

// replacedBy returns the hash of the version that an undone update has replaced with id. It returns "" if none of them has written id.
func replacedBy(c *call, id string, labels []string) (hash string) {
	for _, record := range append([]string{id}, labels...) {
		var revision int
		if _, err := fmt.Sscanf(record, "slipway-%d-%12s", &revision, &hash); err == nil && revision > *c.Revision.Restored && revision <= c.Revision.Next {
			return hash
		}
	}
	return ""
}

// writeVersion sends an update. Some emulators choose the ID of its version themselves, which then gets the requested one as a label.
func writeVersion(ctx context.Context, c *call, in *secretsmanager.UpdateSecretInput) error {
	out, err := c.Client.UpdateSecret(ctx, in)
	if err == nil && in.SecretString != nil && out.VersionId != nil && *out.VersionId != *in.ClientRequestToken {
		_, err = c.Client.UpdateSecretVersionStage(ctx, &secretsmanager.UpdateSecretVersionStageInput{
			SecretId: in.SecretId, VersionStage: in.ClientRequestToken, MoveToVersionId: out.VersionId,
		})
		return errorKinds.Unless(err, provider.KindAccessDenied)
	}
	return err
}

// restoreVersion makes the version from before the undone updates the current one. It returns false if the template's value has to be sent
// instead. It never undoes somebody else's write, such as a rotation, and never generates a value.
func restoreVersion(ctx context.Context, c *call, stages map[string][]string) (settled bool, _ error) {
	current := currentVersion(stages)
	earlier, err := earlierVersion(ctx, c, stages)
	if err == nil && earlier != current {
		_, err = c.Client.UpdateSecretVersionStage(ctx, &secretsmanager.UpdateSecretVersionStageInput{
			SecretId: &c.PhysicalID, VersionStage: new(stageCurrent), MoveToVersionId: &earlier, RemoveFromVersionId: &current,
		})
		if err == nil {
			return true, nil
		}
	}
	// A create, and an update of release 0.4.0, use the bare mark.
	foreign := !strings.HasPrefix(current, "slipway-") && len(current) != len(c.Mark())
	switch {
	case err != nil && !errorKinds.IsKind(err, provider.KindAccessDenied):
		return false, err
	case c.Has("SecretString") && !foreign:
		return false, nil
	case err != nil:
		c.NotInForce(keepsNewValue("secretsmanager:UpdateSecretVersionStage or secretsmanager:ListSecretVersionIds is denied"))
	case replacedBy(c, current, stages[current]) != "":
		c.NotInForce(keepsNewValue("Secrets Manager no longer has the earlier version"))
	default:
		c.Warn("the secret keeps its current version, because the reverted deploy is not known to have replaced another one with it")
	}
	return true, nil
}

// keepsNewValue names no property, because an unsettled GenerateSecretString would make the next deploy generate yet another value.
func keepsNewValue(why string) provider.NotInForce {
	return provider.NotInForce{Reason: "the secret keeps its new value, because " + why, Next: "Put the value that you want into the secret."}
}

// earlierVersion follows the undone updates back from the current version.
func earlierVersion(ctx context.Context, c *call, stages map[string][]string) (string, error) {
	byHash := map[string]string{}
	for id := range stages {
		byHash[shortHash(id)] = id
	}
	id := currentVersion(stages)
	for hash := replacedBy(c, id, stages[id]); hash != ""; hash = replacedBy(c, id, stages[id]) {
		if byHash[hash] == "" {
			pages := secretsmanager.NewListSecretVersionIdsPaginator(c.Client, &secretsmanager.ListSecretVersionIdsInput{SecretId: &c.PhysicalID, IncludeDeprecated: new(true)})
			all, err := awscall.All(ctx, pages, func(out *secretsmanager.ListSecretVersionIdsOutput) []types.SecretVersionsListEntry {
				return out.Versions
			})
			if err != nil {
				return "", err
			}
			for _, v := range all {
				byHash[shortHash(aws.ToString(v.VersionId))] = aws.ToString(v.VersionId)
			}
		}
		if id = byHash[hash]; id == "" {
			return currentVersion(stages), nil
		}
	}
	return id, nil
}

// setValue puts a new version into an update, unless an earlier one takes its place.
func setValue(ctx context.Context, c *call, in *secretsmanager.UpdateSecretInput) error {
	live, err := describe(ctx, c, c.PhysicalID)
	if err != nil {
		return err
	}
	if c.Revision.Restored != nil {
		if settled, err := restoreVersion(ctx, c, live.VersionIdsToStages); settled || err != nil {
			return err
		}
	}
	if in.SecretString, err = value(ctx, c); in.SecretString != nil {
		in.ClientRequestToken = new(nextVersion(c, live.VersionIdsToStages))
	}
	return err
}
