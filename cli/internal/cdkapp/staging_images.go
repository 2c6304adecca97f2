package cdkapp

import (
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// imageHashInput has the build settings that the CDK adds to the hash of an image's directory, in the order of
// aws-ecr-assets/lib/image-asset.ts.
type imageHashInput struct {
	Args     orderedSettings `json:"buildArgs,omitzero"`
	Contexts orderedSettings `json:"buildContexts,omitzero"`
	Secrets  orderedSettings `json:"buildSecrets,omitzero"`
	SSH      string          `json:"buildSsh,omitzero"`
	Target   string          `json:"target,omitzero"`
	File     string          `json:"file,omitzero"`
	Network  struct {
		Mode string `json:"mode"`
	} `json:"networkMode,omitzero"`
	Platform struct {
		Platform string `json:"platform"`
	} `json:"platform,omitzero"`
	Outputs []string `json:"outputs,omitzero"`
	Version string   `json:"version"`
}

// orderedSettings is a JSON object whose keys keep their order.
type orderedSettings []assembly.Setting

// MarshalJSONTo implements json.MarshalerTo.
func (list orderedSettings) MarshalJSONTo(e *jsontext.Encoder) error {
	tokens := []jsontext.Token{jsontext.BeginObject}
	for _, s := range list {
		tokens = append(tokens, jsontext.String(s.Name), jsontext.String(s.Value))
	}

	for _, token := range append(tokens, jsontext.EndObject) {
		if err := e.WriteToken(token); err != nil {
			return err
		}
	}
	return nil
}

// extraHashOf returns what the CDK hashes by default besides the files of an asset and the app's salt. asset may be nil.
func extraHashOf(asset *assembly.Asset) (string, error) {
	if asset == nil || asset.Kind != assembly.AssetImage {
		return "", nil
	}
	build, err := assembly.ReadImageBuild(*asset)
	if err != nil {
		return "", err
	}

	in := imageHashInput{
		Args: build.Args, Contexts: build.Contexts, Secrets: build.Secrets, SSH: build.SSH, Target: build.Target, File: build.File,
		Outputs: build.Outputs, Version: "1.21.0",
	}
	if in.Args == nil && asset.Image["dockerBuildArgs"] != nil {
		in.Args = orderedSettings{} // The CDK hashes an empty object too.
	}
	in.Network.Mode = build.Network
	in.Platform.Platform = build.Platform
	extra, err := json.Marshal(in)
	return string(extra), err
}
