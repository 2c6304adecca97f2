package rds

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// detached is the key of a flag that a delete saves between polls, with Call.Note. It is set once RDS has accepted the cluster's removal
// from its global cluster.
const detached = "detached"

// detachTimeout is how long an available cluster may still name the global cluster from which it was removed. The delete is then tried.
const detachTimeout = 10 * time.Minute

// inDeclaredGlobalCluster reports whether a cluster is a member of a global cluster, and its template says so. Any other membership belongs
// to the global cluster's own resource or to somebody else, and CloudFormation does not end it either.
func inDeclaredGlobalCluster(c *call, db *types.DBCluster) bool {
	return aws.ToString(db.GlobalClusterIdentifier) != "" && sdk.Text(c.Known("GlobalClusterIdentifier")) != ""
}

// deleteGlobalMember removes an available cluster from its global cluster and then deletes it, as CloudFormation's DeleteHandler does.
// A protected cluster is not removed, because its delete would fail, and it can't join the global cluster again.
func deleteGlobalMember(ctx context.Context, c *call, db *types.DBCluster) error {
	global := aws.ToString(db.GlobalClusterIdentifier)
	switch {
	case aws.ToBool(db.DeletionProtection):
		return &provider.Error{
			Kind: provider.KindInvalid, Code: "DeletionProtection",
			Message: "the cluster has deletion protection, so it was neither removed from the global cluster " + global + " nor deleted: " +
				"turn DeletionProtection off first",
		}
	case c.Noted(detached) != "" && c.Since("detaching") >= detachTimeout:
		return requestClusterDelete(ctx, c)
	case c.Noted(detached) != "":
		c.Waiting("the cluster is leaving the global cluster " + global)
		return sdk.ErrWait
	}

	_, err := c.Client.RemoveFromGlobalCluster(ctx, &rds.RemoveFromGlobalClusterInput{GlobalClusterIdentifier: &global, DbClusterIdentifier: db.DBClusterArn})
	switch {
	case errorKinds.IsKind(err, provider.KindAccessDenied):
		// The role keeps every delete that RDS accepts without the removal. If RDS insists on it, the denial names the missing action.
		if deleteErr := requestClusterDelete(ctx, c); !errorKinds.IsKind(deleteErr, provider.KindConflict) {
			return deleteErr
		}
		return err
	case err != nil && !alreadyDetached(err):
		return err
	}

	c.Note(detached, "yes")
	return sdk.ErrWait
}

// alreadyDetached recognizes the errors of a repeated removal. The source is resourceClusterDelete in
// https://github.com/hashicorp/terraform-provider-aws/blob/main/internal/service/rds/cluster.go
func alreadyDetached(err error) bool {
	return awscall.Code(err) == "GlobalClusterNotFoundFault" || sdk.Says(err, "is not found in global cluster")
}
