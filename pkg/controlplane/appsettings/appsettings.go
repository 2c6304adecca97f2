// Package appsettings carries an app's settings and its commit from `slipway synth` to an inbox, which sees only the cloud assembly.
//
// They have a file of their own. The file slipway.json belongs to the user, and an earlier control plane refuses keys in it that it does
// not know, while it ignores a file that it does not know.
package appsettings

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// FileName is the name of the file at the root of a cloud assembly.
const FileName = "slipway.synth.json"

var document = format.Document{Member: "version", Newest: 1}

// File has the settings of cdk.json that apply to every deploy of an app, and the commit that the app was synthesized from.
type File struct {
	Tags           map[string]string     `json:"tags,omitempty"`
	StackNameTag   string                `json:"stackNameTag,omitempty"`
	CloudControl   provider.TypePatterns `json:"cloudControl,omitempty"`
	CloudFormation provider.TypePatterns `json:"cloudFormation,omitempty"`
	AllowChange    []string              `json:"allowChange,omitempty"`
	Source
	// Templates is a digest of the assembly's templates. Another command may synthesize into the same directory, and leave the file there.
	Templates string `json:"templates"`
}

// Source says where an app was synthesized from.
type Source struct {
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of the commit's message.
	Subject string `json:"subject,omitempty"`
	// SourceURL is the address of the pull request or job that has synthesized the app.
	SourceURL string `json:"sourceUrl,omitempty"`
}

// SubjectOf returns the subject if it belongs to a commit, which may be abbreviated. An archive's slipway.json can name another commit.
func (s Source) SubjectOf(commit string) string {
	hash := strings.TrimSuffix(audit.Commit(commit), "-dirty")
	if hash == "" || !strings.HasPrefix(s.Commit, hash) {
		return ""
	}
	return s.Subject
}

// Write stores the settings among the options, and the source, in the directory of an assembly.
func Write(asm *assembly.Assembly, o request.Options, source Source) error {
	body, err := document.Encode(File{
		Tags: o.Tags, StackNameTag: o.StackNameTag, CloudControl: o.CloudControl, CloudFormation: o.CloudFormation, Templates: digest(asm),
		AllowChange: o.AllowChange, Source: source,
	})
	if err == nil {
		err = atomicfile.Replace(filepath.Join(asm.Dir, FileName), append(body, '\n'))
	}
	if err != nil {
		return fmt.Errorf("writing %s into the cloud assembly: %w", FileName, err)
	}
	return nil
}

// Parse decodes the file.
func Parse(body []byte) (File, error) {
	var f File
	err := document.Decode(FileName, body, &f)
	return f, err
}

// Describes reports whether the file was written for the assembly's present templates.
func (f File) Describes(asm *assembly.Assembly) bool { return f.Templates == digest(asm) }

// digest covers the nested stacks and the assets too, because a stack's template has their hashes.
func digest(asm *assembly.Assembly) string {
	sum := sha256.New()
	for _, s := range asm.Stacks {
		fmt.Fprintf(sum, "%q %x\n", s.ID, sha256.Sum256(s.Template))
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
