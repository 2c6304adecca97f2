package codes

// The codes of an asset that could not be published. The message of its operation ends with the advice.
const (
	// AssetBuildFailed means that the image builder or the asset's own command has failed.
	AssetBuildFailed = "asset_build_failed"
	// RegistryError means that a registry has responded with an error.
	RegistryError = "registry_error"
)
