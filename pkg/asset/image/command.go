package image

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// localTag returns an image's tag in the builder's image store. The CDK CLI uses the same tag, so each tool finds the other's builds.
func localTag(id string) string { return "cdkasset-" + strings.ToLower(id) }

// buildArguments returns the command line of a build. It exactly matches the CDK CLI's command line (docker.js in
// @aws-cdk/cdk-assets-lib), because some users have builders that parse the arguments. Any extra arguments are inserted before the
// directory.
func buildArguments(tag string, s assembly.ImageBuild, more ...string) []string {
	args := []string{"build"}
	named := func(flag string, settings []assembly.Setting, text func(assembly.Setting) string) {
		for _, one := range settings {
			args = append(args, flag, text(one))
		}
	}
	equals := func(s assembly.Setting) string { return s.Name + "=" + s.Value }
	named("--build-arg", s.Args, equals)
	named("--build-context", s.Contexts, equals)
	named("--secret", s.Secrets, func(s assembly.Setting) string { return "id=" + s.Name + "," + s.Value })
	option := func(flag, value string) {
		if value != "" {
			args = append(args, flag, value)
		}
	}
	option("--ssh", s.SSH)
	args = append(args, "--tag", tag)
	option("--target", s.Target)
	option("--file", s.File)
	option("--network", s.Network)
	option("--platform", s.Platform)
	for _, output := range s.Outputs {
		args = append(args, "--output="+output)
	}
	for _, from := range s.CacheFrom {
		args = append(args, "--cache-from", cacheFlag(from))
	}
	if s.CacheTo != nil {
		args = append(args, "--cache-to", cacheFlag(*s.CacheTo))
	}
	if s.CacheDisabled {
		args = append(args, "--no-cache")
	}
	return append(append(args, more...), ".")
}

func cacheFlag(c assembly.CacheOption) string {
	flag := "type=" + c.Type
	for _, p := range c.Params {
		flag += "," + p.Name + "=" + p.Value
	}
	return flag
}

// hasNoImageStore reports whether the builder is standalone buildx. It has no image store to inspect or save from, so the build itself must
// write the archive.
func hasNoImageStore(command string) bool {
	name := strings.TrimSuffix(strings.ToLower(filepath.Base(command)), ".exe")
	return slices.Contains([]string{"buildx", "docker-buildx"}, name)
}

// secretWords are the words that mark a build argument as secret when they occur in its name.
var secretWords = []string{"token", "secret", "password", "passwd", "pwd", "key", "auth", "credential"}

// masked redacts the values of secret build arguments from a builder's output. An argument counts as secret if its name suggests a secret,
// or if its value is a URL with credentials. Each line of a value is redacted by itself, because the text may be a single line.
func masked(text string, args []assembly.Setting) string {
	for _, a := range args {
		secret := slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(strings.ToLower(a.Name), word) })
		if _, address, ok := strings.Cut(a.Value, "://"); ok && strings.Contains(address, "@") {
			secret = true
		}
		for line := range strings.FieldsFuncSeq(a.Value, func(r rune) bool { return r == '\n' || r == '\r' }) {
			if secret && len(line) >= 4 {
				text = strings.ReplaceAll(text, line, "***")
			}
		}
	}
	return text
}
