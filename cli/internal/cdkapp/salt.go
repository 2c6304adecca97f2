package cdkapp

import (
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
)

// saltPreview makes the name of a preview the salt of its assets, unless a source of context sets a salt, even an empty one.
//
// It reads the name from the command line's context, because a command without --preview, such as refactor, gets the name there and has to
// see the same templates as the deploy.
func saltPreview(opts *synth.Options) error {
	name, _ := opts.Context[stackgroup.ContextKey].(string)
	if _, given := opts.Context[stackgroup.SaltKey]; given || name == "" {
		return nil
	}
	inFiles, err := synth.ProjectContext(opts.WorkDir, opts.HomeDir)
	if err != nil {
		return err
	}
	if _, set := inFiles[stackgroup.SaltKey]; !set {
		opts.Context[stackgroup.SaltKey] = name
	}
	return nil
}
