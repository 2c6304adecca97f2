package assetname

import "strings"

const operationPrefix = "asset."

// Operation returns the ID of the operation that publishes an asset.
func Operation(asset string) string { return operationPrefix + asset }

// OfOperation returns the ID of the asset that an operation publishes.
func OfOperation(operation string) string { return strings.TrimPrefix(operation, operationPrefix) }
