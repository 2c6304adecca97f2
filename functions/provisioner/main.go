// The provisioner function performs one operation on one resource. Its payload is run.ProvisionInput. Package controlplane defines its
// environment variables.
package main

import (
	_ "github.com/slipway-cdk/slipway/functions/internal/heap"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
)

func main() { controlplane.Serve((*controlplane.Plane).Provisioner) }
