package executor

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// sparing is the provider of an operation with OperationInput.SparesStore. It sends no Delete, neither for the resource that a replacement
// deletes first, nor for what a failed create has left.
type sparing struct{ provider.Provider }

// Delete implements provider.Provider.
func (sparing) Delete(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true}, nil
}
