package runcode

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Variables are those that a command on the user's machine may get from a function or a stack.
type Variables struct {
	Values map[string]string
	// Secrets and Loaders have the names of the variables that are left out.
	Secrets, Loaders []string
}

// loader matches the variables that choose what a program loads, or where it sends its credentials. They describe Lambda's machine, and
// whoever deploys a stack must not be able to run code on that of a colleague.
var loader = lazy.Regexp(`(?i)^(` +
	`(LD|DYLD|GIT|NPM_CONFIG|YARN|PIP|UV|BUNDLE|GEM|CORECLR|OPENSSL|SSL_CERT|XDG|BASH)_.*|(PYTHON|PERL|RUBY).*|` +
	`NODE_(OPTIONS|PATH|EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED)|.*JAVA_(TOOL_OPTIONS|OPTIONS|OPTS|HOME)|(MAVEN|GRADLE)_OPTS|CLASSPATH|` +
	`DOTNET_(STARTUP_HOOKS|ROOT|ADDITIONAL_DEPS|SHARED_STORE)|GO(FLAGS|ROOT|PROXY|TOOLCHAIN)|` +
	`PATH|PATHEXT|HOME|SHELL|SHELLOPTS|COMSPEC|ZDOTDIR|IFS|PS4|PROMPT_COMMAND|PAGER|EDITOR|VISUAL|BROWSER|GCONV_PATH|` +
	`(HTTPS?|ALL)_PROXY|AWS_(ENDPOINT_URL.*|PROFILE|CONFIG_FILE|SHARED_CREDENTIALS_FILE|CA_BUNDLE|PAGER|CONTAINER_.*)` +
	`)$`)

// describesCommit matches the variables of git's prefix that apps set to name their version.
var describesCommit = lazy.Regexp(`(?i)^GIT_(SHA|COMMIT|HASH|BRANCH|TAG|REF|REVISION|VERSION)(_(SHA|HASH|ID))?$`)

var variableName = lazy.Regexp(`^[A-Za-z_]\w*$`)

// FunctionVariables returns the environment variables in a function's entry.
func FunctionVariables(r Deployed) Variables {
	found, _ := jsonvalue.Field(r.Entry.Properties, "Environment", "Variables")
	values, _ := found.(map[string]any)

	return VariablesOf(values)
}

// VariablesOf converts the values of a function's variables, or a stack's outputs. A name that begins with a digit gets an underscore.
func VariablesOf(values map[string]any) Variables {
	v := Variables{Values: map[string]string{}}

	for _, name := range slices.Sorted(maps.Keys(values)) {
		text, isScalar := jsonvalue.FormatScalar(values[name])
		if !isScalar {
			encoded, _ := jsonvalue.Encode(values[name], "") // The value was decoded from JSON.
			text = strings.TrimSpace(string(encoded))
		}

		place := resourcetype.Place{Path: []string{"Environment", "Variables", name}}

		switch {
		case state.HidesSecret(text), resourcetype.SensitivityOf(place, text) == resourcetype.SecretText:
			v.Secrets = append(v.Secrets, name)
		case loader().MatchString(name) && !describesCommit().MatchString(name), !variableName().MatchString("_" + name):
			v.Loaders = append(v.Loaders, name)
		case variableName().MatchString(name):
			v.Values[name] = text
		default:
			v.Values["_"+name] = text
		}
	}

	return v
}
