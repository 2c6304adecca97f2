package signals

import (
	"crypto/sha256"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// MarkKey is a key in the Metadata of each entry of a receiver. Its value identifies the content that Slipway has written to that entry.
const MarkKey = "Slipway"

// MigratedAttribute marks a wait condition or its handle that a migration has taken over. It ended with its CloudFormation stack, so there
// is nothing to read.
const MigratedAttribute = "Slipway::Migrated"

// Digest returns the digest of an entry's metadata, which is JSON.
func Digest(metadata string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(metadata))) }

// ReceiverTemplate returns the template of a receiver that serves the given metadata, by logical ID, and waits for no signals.
func ReceiverTemplate(metadata map[string]string) ([]byte, error) {
	resources := map[string]any{ReceiverAnchor: map[string]any{"Type": resourcetype.WaitConditionHandle}}
	for id, text := range metadata {
		fields := map[string]any{}
		if err := format.Unmarshal([]byte(text), &fields); err != nil {
			return nil, fmt.Errorf("reading the metadata of %s: %w", id, err)
		}
		fields[MarkKey] = map[string]any{"digest": Digest(text)}
		resources[id] = map[string]any{"Type": resourcetype.WaitConditionHandle, "Metadata": fields}
	}
	return format.Marshal(map[string]any{"Description": ReceiverDescription, "Resources": resources})
}
