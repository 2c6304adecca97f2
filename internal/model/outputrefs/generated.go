package outputrefs

import "github.com/slipway-cdk/slipway/internal/util/lazy"

var generated = lazy.Regexp(`^(Exports|Publish)Output(Ref|Fn)\w*[0-9A-F]{8}$`)

// IsGenerated reports whether the CDK has added an output for a reference between stacks.
func IsGenerated(name string) bool { return generated().MatchString(name) }
