package lock

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Owners is the address of the lock that all stacks of a bucket share. A run holds it while it changes which stack owns a resource. Its
// name is not a valid stack name.
var Owners = addrs.StateAddress{StackRef: addrs.StackRef{Name: layout.OwnersStack, Region: layout.OwnersRegion}}

// OwnersWait is the extra time that every run waits for that lock. It is longer than a turn takes.
const OwnersWait = 5 * time.Minute
