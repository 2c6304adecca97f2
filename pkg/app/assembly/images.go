package assembly

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// ImageBuild holds the settings for building a container image. Settings that are JSON objects in the asset manifest are stored as lists,
// so that the builder receives them in the order that the app specified.
type ImageBuild struct {
	Args, Contexts, Secrets              []Setting
	SSH, Target, File, Network, Platform string
	Outputs                              []string
	CacheFrom                            []CacheOption
	CacheTo                              *CacheOption
	CacheDisabled                        bool
}

// Setting is one name and value in the settings of an image build, such as a Docker build argument.
type Setting struct{ Name, Value string }

// CacheOption is a BuildKit cache location.
type CacheOption struct {
	Type   string
	Params []Setting
}

// imageSource holds the Docker build settings in the "source" object of an image asset in an asset manifest.
type imageSource struct {
	Args          ordered[scalar] `json:"dockerBuildArgs"`
	Contexts      ordered[scalar] `json:"dockerBuildContexts"`
	Secrets       ordered[scalar] `json:"dockerBuildSecrets"`
	SSH           string          `json:"dockerBuildSsh"`
	Target        string          `json:"dockerBuildTarget"`
	File          string          `json:"dockerFile"`
	Network       string          `json:"networkMode"`
	Platform      string          `json:"platform"`
	Outputs       []string        `json:"dockerOutputs"`
	CacheFrom     []cacheOption   `json:"cacheFrom"`
	CacheTo       *cacheOption    `json:"cacheTo"`
	CacheDisabled bool            `json:"cacheDisabled"`
}

type cacheOption struct {
	Type   string          `json:"type"`
	Params ordered[scalar] `json:"params"`
}

// scalar is a string that can also be decoded from a JSON number or boolean. A CDK app in a language such as Python may write 5 where "5"
// is expected.
type scalar string

// UnmarshalJSON implements json.Unmarshaler.
func (s *scalar) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) == nil && string(b) != "null" {
		*s = scalar(text)
		return nil
	}
	if b[0] == '{' || b[0] == '[' || string(b) == "null" {
		return errors.New("expected a string")
	}
	*s = scalar(b)
	return nil
}

func settings(in ordered[scalar]) []Setting {
	var out []Setting
	for _, m := range in {
		out = append(out, Setting{m.Key, string(m.Value)})
	}
	return out
}

func (c cacheOption) option() CacheOption {
	return CacheOption{Type: c.Type, Params: settings(c.Params)}
}

// ReadImageBuild reads an image asset's build settings from its manifest on disk. The settings may contain secrets. They are therefore not
// in the JSON form of an Asset, which becomes part of a deploy request.
func ReadImageBuild(a Asset) (ImageBuild, error) {
	var m struct {
		DockerImages ordered[struct {
			Source imageSource `json:"source"`
		}] `json:"dockerImages"`
	}
	r := reader{asm: &Assembly{}}
	if err := r.readJSON(a.Manifest, &m); err != nil {
		return ImageBuild{}, err
	}
	for _, i := range m.DockerImages {
		if i.Key != a.ID {
			continue
		}
		s := i.Value.Source
		b := ImageBuild{
			Args: settings(s.Args), Contexts: settings(s.Contexts), Secrets: settings(s.Secrets),
			SSH: s.SSH, Target: s.Target, File: s.File, Network: s.Network, Platform: s.Platform, Outputs: s.Outputs, CacheDisabled: s.CacheDisabled,
		}
		for _, c := range s.CacheFrom {
			b.CacheFrom = append(b.CacheFrom, c.option())
		}
		if s.CacheTo != nil {
			to := s.CacheTo.option()
			b.CacheTo = &to
		}
		return b, nil
	}
	return ImageBuild{}, badAsset(label(a), fmt.Sprintf("%s does not describe it", a.Manifest))
}

// loadCommandPattern matches the command that the CDK's TarballImageAsset uses to load an image archive. Current CDK versions pass the archive's path
// as an argument. Earlier versions embed the path in the command string.
var loadCommandPattern = lazy.Regexp(`^\S+ load -i (?:"\$1"|(\S+)) \| tail -n 1 \| sed "s/Loaded image(?:\[\^:\]\*)?: //g"$`)

// archived returns the path of the image tarball that an asset's `docker load` command loads. It returns "" for any other command.
func archived(executable []string) string {
	if len(executable) < 3 || executable[0] != "sh" || executable[1] != "-c" {
		return ""
	}
	m := loadCommandPattern().FindStringSubmatch(executable[2])
	switch {
	case m == nil:
		return ""
	case m[1] != "":
		return m[1]
	case len(executable) == 5:
		return executable[4]
	}
	return ""
}

// archive returns the path of an image asset's tarball. It looks in dir first, and then in the assembly's top directory. For a stack in a
// Stage, the CDK writes the path relative to that top directory, where all assets are kept, and not to the Stage's directory.
func (r *reader) archive(dir, name, what string) (string, error) {
	path, err := resolve(r.root, dir, name, what)
	if err == nil && r.files.stat(path) != nil && dir != r.root {
		if above, err := resolve(r.root, r.root, name, what); err == nil && r.files.stat(above) == nil {
			return above, nil
		}
	}
	return path, err
}
