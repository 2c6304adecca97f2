package rds

import (
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// applyTimeout is how long RDS may keep reporting an instance's old settings once the instance is available and has no pending changes.
const applyTimeout = 2 * time.Minute

// applied checks that RDS has applied the requested hardware changes. It is called once the instance is available and has no pending
// changes. RDS accepts a hardware change immediately but may abandon it later, for example for lack of capacity. RDS reports that failure
// only in an event, so applied compares the live settings with the desired ones.
// https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_Events.Messages.html
func applied(c *call, db *types.DBInstance) (sdk.Level, error) {
	if c.Noted(modified) == "" {
		return sdk.Settled, nil
	}
	var dropped []string
	live := sdk.Tree(db)
	for _, name := range []string{"AllocatedStorage", "DBInstanceClass", "MultiAZ", "StorageType"} {
		if c.Changed(name) && c.Has(name) && live[name] != nil && !satisfies(sdk.Text(live[name]), c.Text(name)) {
			dropped = append(dropped, name)
		}
	}
	switch {
	case len(dropped) == 0:
		return sdk.Settled, nil
	case c.Since(idle) < applyTimeout:
		return sdk.Usable, nil
	}
	return sdk.NotYet, sdk.Broken("RDS accepted the change of " + strings.Join(dropped, ", ") + " but did not apply it: the events of the database in RDS say why")
}

// satisfies reports whether a setting's value in AWS matches the desired value. A number also matches if it is larger than desired, because
// RDS storage can grow automatically and never shrinks.
func satisfies(live, want string) bool {
	liveSize, liveErr := strconv.Atoi(live)
	wantSize, wantErr := strconv.Atoi(want)
	if liveErr == nil && wantErr == nil {
		return liveSize >= wantSize
	}
	return strings.EqualFold(live, want)
}

// requestedPort is the key under which an operation saves the port that it has requested for a cluster, with Call.Note.
const requestedPort = "port"

// portTimeout is how long an available cluster may keep its old port after RDS has accepted another one.
const portTimeout = 5 * time.Minute

// requestPort saves the port in the input of a cluster's modify call for portApplied. It removes a port that the cluster already has.
func requestPort(c *call, values map[string]any, db *types.DBCluster) {
	switch port := sdk.Text(values["Port"]); port {
	case "":
	case sdk.Text(aws.ToInt32(db.Port)):
		delete(values, "Port")
	default:
		c.Note(requestedPort, port)
	}
}

// portApplied checks that an available cluster has the requested port, which other resources get from its attributes. A cluster is still
// available before the change begins, and never lists the port as pending.
func portApplied(c *call, db *types.DBCluster) (sdk.Level, error) {
	port := c.Noted(requestedPort)
	switch {
	case port == "" || port == sdk.Text(aws.ToInt32(db.Port)):
		return sdk.Settled, nil
	case c.Since(idle) < portTimeout:
		return sdk.Usable, nil
	}
	return sdk.NotYet, sdk.Broken("RDS accepted the change of Port but did not apply it: the events of the cluster in RDS say why")
}

// awaitedChanges returns the pending changes of an instance that RDS applies by itself. A new certificate stays pending until the instance
// restarts, so CloudFormation's handler does not wait for one without CertificateRotationRestart (see isCaCertificateChangesApplied in
// its source). By default, RDS restarts the instance for the request that changes the certificate.
func awaitedChanges(c *call, db *types.DBInstance) map[string]any {
	pending := sdk.Tree(db.PendingModifiedValues)

	restart := c.Text("CertificateRotationRestart")
	restartsByDefault := restart == "" && c.Changed("CACertificateIdentifier")
	if restart != "true" && !restartsByDefault {
		delete(pending, "CACertificateIdentifier")
	}
	return pending
}
