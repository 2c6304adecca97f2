// Package construct maps a resource to its origin in a CDK app: the construct path, and the source line that created the construct.
// Both are only for display and affect no decision.
package construct

import (
	"cmp"
	"io/fs"
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Origin is where a resource comes from. A field is empty if the app did not provide it.
type Origin struct {
	// ConstructPath is the path in the tree of constructs: "Shop/Jobs/Resource".
	ConstructPath string `json:"constructPath,omitempty"`
	// Source is the file and line in the app's own code that created the construct, such as "/app/lib/shop.ts:12". The path refers to the
	// machine that synthesized the app.
	Source string `json:"source,omitempty"`
}

// longest is the maximum length of a construct path or a source location, in bytes. Both are copied into every progress event about the
// resource, so they must stay short.
const longest = 512

// NewOrigin returns an Origin, with a long path or source truncated.
func NewOrigin(constructPath, source string) Origin {
	return Origin{ConstructPath: Tail(strings.TrimPrefix(constructPath, "/"), longest), Source: Tail(source, longest)}
}

// Tail shortens a path to its last n bytes, which are the most specific part.
func Tail(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return "…" + strings.ToValidUTF8(text[len(text)-n:], "")
}

// Label returns a resource's display name within its stack, such as "Jobs" for "Shop/Jobs/Resource". Without a construct path it
// returns the logical ID.
func (o Origin) Label(logicalID string) string {
	_, inner, _ := strings.Cut(o.ConstructPath, "/")
	if parent, name, ok := nestedStack(inner); ok {
		return parent + name
	}
	for _, filler := range []string{"/Default", "/Resource", "/Default"} {
		inner = strings.TrimSuffix(inner, filler)
	}
	return cmp.Or(inner, logicalID)
}

// SourceIn returns Source relative to a checkout of the app. The app may have been synthesized on another machine, so SourceIn looks for
// the longest suffix of the path that exists as a file in the checkout. If there is no such suffix, it returns Source unchanged.
func (o Origin) SourceIn(checkout fs.FS) string {
	colon := strings.LastIndexByte(o.Source, ':')
	if colon < 0 {
		return o.Source
	}
	for file := strings.ReplaceAll(o.Source[:colon], `\`, "/"); file != ""; _, file, _ = strings.Cut(file, "/") {
		if info, err := fs.Stat(checkout, file); err == nil && !info.IsDir() {
			return file + o.Source[colon:]
		}
	}
	return o.Source
}

// nestedStack parses the construct path of an AWS::CloudFormation::Stack resource. For the nested stack "A/B", that resource's path is
// "A/B.NestedStack/B.NestedStackResource".
func nestedStack(resource string) (parent, name string, ok bool) {
	dir, last := path.Split(resource)
	if name, ok = strings.CutSuffix(last, ".NestedStackResource"); ok {
		parent, ok = strings.CutSuffix(dir, name+".NestedStack/")
	}
	return parent, name, ok
}

var (
	// frame matches a stack frame such as "new Shop (/app/lib/shop.ts:12:5)". The function and the column are optional.
	frame = lazy.Regexp(`^\s*(?:at )?(?:.*? \()?(?:file://)?(.+?):(\d+)(?::\d+)?\)?$`)
	// library matches the files of runtimes and of installed packages.
	library = lazy.Regexp(`^node:|^internal/.*\.js$|^<|[/\\](node_modules|site-packages|pkg[/\\]mod|jsii[^/\\]*)[/\\]|[/\\]lib[/\\]program\.js$`)
)

// SourceOf returns the innermost location in a stack trace that is in the app's own code, or "" if there is none.
func SourceOf(trace []string) string {
	for _, line := range trace {
		if m := frame().FindStringSubmatch(line); m != nil && !library().MatchString(m[1]) {
			return m[1] + ":" + m[2]
		}
	}
	return ""
}
