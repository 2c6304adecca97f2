package e2e

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// This file reads the variants of examples/shop that `make record-shop` has recorded.

// shopVariant is one cloud assembly of the shop.
type shopVariant struct {
	// References is "strong" or "weak".
	References string
	// Edits says how the variant differs from the plain app, such as {"table": "moved"}.
	Edits map[string]string
	// Files has the index of each file in the recording.
	Files map[string]int

	recording *shopRecording
	// moves is the file of moves, if the variant is a commit that has one. commit then is its number.
	moves  []byte
	commit int
}

type shopRecording struct {
	Assemblies []*shopVariant
	// Files has the indexes of each file's pieces.
	Files  [][]int
	Pieces []string
}

var recordedShop = sync.OnceValues(func() (*shopRecording, error) {
	file, err := os.Open(filepath.Join("testdata", "shop.json.gz"))
	if err != nil {
		return nil, err
	}
	r := &shopRecording{}
	text, err := gzip.NewReader(file)
	if err == nil {
		err = json.NewDecoder(text).Decode(r)
	}
	for _, v := range r.Assemblies {
		v.recording = r
	}
	return r, errors.Join(err, file.Close())
})

func (v *shopVariant) String() string {
	words := []string{v.References}
	for _, thing := range slices.Sorted(maps.Keys(v.Edits)) {
		words = append(words, thing+"."+v.Edits[thing])
	}
	return strings.Join(words, "+")
}

// neighbours returns the variants that differ from v in one thing, by that thing.
func (v *shopVariant) neighbours() map[string][]*shopVariant {
	found := map[string][]*shopVariant{}
	for _, other := range v.recording.Assemblies {
		differing := maps.Clone(v.Edits)
		maps.Copy(differing, other.Edits)
		maps.DeleteFunc(differing, func(thing, _ string) bool { return v.Edits[thing] == other.Edits[thing] })
		if len(differing) == 1 && other.References == v.References {
			for thing := range differing {
				found[thing] = append(found[thing], other)
			}
		}
	}
	return found
}

func (v *shopVariant) file(name string) []byte {
	var body []byte
	for _, piece := range v.recording.Files[v.Files[name]] {
		body = append(body, v.recording.Pieces[piece]...)
	}
	return body
}

const shopTemplate = ".template.json"

// stacks returns the sorted names of the stacks that are not nested.
func (v *shopVariant) stacks() (names []string) {
	for _, file := range slices.Sorted(maps.Keys(v.Files)) {
		if name, ok := strings.CutSuffix(file, shopTemplate); ok && !strings.HasSuffix(name, ".nested") {
			names = append(names, name)
		}
	}
	return names
}

// shopResource is a resource of a template or of a state. The name of a nested stack has the form PARENT~ID.
type shopResource struct{ stack, id, typeName string }

// root returns the stack that is not nested, and the resource's address in it.
func (r shopResource) root() (stack, address string) {
	stack, address, _ = strings.Cut(strings.ReplaceAll(r.stack, "~", "/")+"/"+r.id, "/")
	return stack, address
}

// resources returns the resources of all stacks, including the nested ones.
func (v *shopVariant) resources() (all []shopResource, err error) {
	var read func(stack, file string)
	read = func(stack, file string) {
		var template struct {
			Resources map[string]struct {
				Type     string
				Metadata jsonObject
			}
		}
		err = errors.Join(err, json.Unmarshal(v.file(file), &template))
		for _, id := range slices.Sorted(maps.Keys(template.Resources)) {
			r := template.Resources[id]
			all = append(all, shopResource{stack, id, r.Type})
			if nested, _ := r.Metadata["aws:asset:path"].(string); strings.HasSuffix(nested, shopTemplate) {
				read(stack+"~"+id, nested)
			}
		}
	}
	for _, stack := range v.stacks() {
		read(stack, stack+shopTemplate)
	}
	return all, err
}

// write writes the assembly into a folder of dir, unless it is there, and returns that folder. If failing names a stack, the stack gets the
// resource walkFailing, which depends on all its others.
func (v *shopVariant) write(dir, failing string) (string, error) {
	dir = filepath.Join(dir, v.String())
	if v.moves != nil {
		dir += "+commit" + strconv.Itoa(v.commit)
	}
	if failing != "" {
		dir += "+" + failing + ".failing"
	}
	if err := os.Mkdir(dir, 0o700); errors.Is(err, os.ErrExist) {
		return dir, nil
	} else if err != nil {
		return "", err
	}
	for name := range v.Files {
		body := v.file(name)
		var err error
		if name == failing+shopTemplate {
			body, err = withFailingResource(body)
		}
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, name), body, 0o600)); err != nil {
			return "", err
		}
	}
	if v.moves == nil {
		return dir, nil
	}
	return dir, os.WriteFile(filepath.Join(dir, moves.FileName), v.moves, 0o600)
}

func withFailingResource(body []byte) ([]byte, error) {
	var template jsonObject
	if err := json.Unmarshal(body, &template); err != nil {
		return nil, err
	}
	resources := template["Resources"].(jsonObject)
	resources[walkFailing] = jsonObject{"Type": "AWS::SNS::Topic", "DependsOn": slices.Sorted(maps.Keys(resources))}
	return json.Marshal(template)
}
