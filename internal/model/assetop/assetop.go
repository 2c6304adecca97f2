// Package assetop names the operations of a deployment that publish its assets.
package assetop

import "strings"

const prefix = "asset."

// ID returns the ID of the operation that publishes an asset.
func ID(asset string) string { return prefix + asset }

// Asset returns the ID of the asset that an operation publishes.
func Asset(operation string) string { return strings.TrimPrefix(operation, prefix) }
