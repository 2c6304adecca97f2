package state

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// A stack's instance ID is a random UUID. It is generated once, and is deleted with the stack's state. Generated resource names and
// AWS::StackId are derived from it, as in cdkd (the tool whose state format Slipway shares). They therefore differ between stacks of the
// same name in different accounts or regions, and change when a stack is recreated. The ID is never displayed, because it would let others
// predict the resource names.

// NewInstanceID generates the instance ID of a new stack.
func NewInstanceID() string { return uuid.NewString() }

// ValidInstanceID reports whether s is an instance ID: a UUID of version 4 in lower case.
func ValidInstanceID(s string) bool {
	id, err := uuid.Parse(s)
	return err == nil && id.Version() == 4 && id.Variant() == uuid.RFC4122 && id.String() == s
}

// NameSuffix returns the suffix of a generated resource name. It is derived from the stack's instance ID, the logical ID and the
// generation, which is a counter that increases when the resource is replaced or recreated.
func NameSuffix(instanceID, logicalID string, generation int) string {
	text := instanceID + "\x00" + logicalID
	if generation > 0 {
		text += "\x00" + strconv.Itoa(generation)
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])[:nameSuffixLength]
}

const nameSuffixLength = 12

// StackIDEnd derives the UUID at the end of AWS::StackId from an instance ID. It applies to stacks with Record.StackIDFromInstance set.
func StackIDEnd(instanceID string) string {
	sum := sha256.Sum256([]byte("AWS::StackId\x00" + instanceID))
	id := uuid.UUID(sum[:16])
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return id.String()
}

// NextGeneration returns the counter from which the generated name of a new resource is derived. Each successive resource with the same
// logical ID gets a higher counter, and so a different name. The first gets 0, and each later one gets the highest so far plus one.
//
// replaced is the resource that is being replaced, or nil. NextGeneration skips a counter whose name suffix already appears in that
// resource's physical ID, so that the replacement can't get the same name.
func (r *Record) NextGeneration(logicalID string, replaced *Resource) int {
	next := 0
	if was, left := r.RetiredNameGenerations[logicalID]; left {
		next = was + 1
	}
	if replaced != nil {
		next = max(next, replaced.NameGeneration+1, replaced.NameGenerationHigh+1)
		for strings.Contains(replaced.PhysicalID, NameSuffix(r.StackInstanceID, logicalID, next)) {
			next++
		}
	}
	return next
}

// InstanceFile is stack-instance.json, which cdkd writes. It holds a stack's instance ID from the start of the first deploy until state
// is saved, so that a retried deploy uses the same ID.
type InstanceFile struct {
	StackInstanceID     string `json:"stackInstanceId"`
	StackIDFromInstance bool   `json:"stackIdFromInstance"`
}

// instanceFileVersion is the highest version of stack-instance.json that can be read.
const instanceFileVersion = 2

func (s *Store) instanceKey(stack, region string) string {
	return s.stackKey(stack, region, layout.StackInstance)
}

// LoadInstance returns the instance ID that an interrupted first deploy has left, or ErrNotFound.
func (s *Store) LoadInstance(ctx context.Context, stack, region string) (InstanceFile, error) {
	file := layout.StackInstance.Name()
	obj, err := s.Objects.Get(ctx, s.instanceKey(stack, region))
	if errors.Is(err, objectstore.ErrNotFound) {
		return InstanceFile{}, fmt.Errorf("%s of stack %s in %s: %w", file, stack, partition.Region(region), ErrNotFound)
	}
	if err != nil {
		return InstanceFile{}, fmt.Errorf("reading %s of stack %s in %s: %w", file, stack, partition.Region(region), err)
	}
	var head struct {
		Version json.Number `json:"stackInstanceVersion"`
		InstanceFile
	}
	if err := unmarshal(obj.Body, &head); err != nil {
		return InstanceFile{}, damagedFile(file, stack, err)
	}
	switch version, ok := wholeNumber(head.Version); {
	case !ok || version < 1:
		return InstanceFile{}, damagedFile(file, stack, errors.New("it has no stackInstanceVersion"))
	case version > instanceFileVersion:
		return InstanceFile{}, &VersionError{File: file, Stack: stack, Version: head.Version.String(), Known: instanceFileVersion}
	case !ValidInstanceID(head.StackInstanceID):
		return InstanceFile{}, damagedFile(file, stack, errors.New("its stackInstanceId is not a UUID of version 4 in lower case"))
	}
	return head.InstanceFile, nil
}

// DeleteInstance removes stack-instance.json. It succeeds if there is none.
func (s *Store) DeleteInstance(ctx context.Context, stack, region string) error {
	return s.deleteFile(ctx, stack, region, layout.StackInstance)
}

func (s *Store) deleteFile(ctx context.Context, stack, region string, file *layout.Entry) error {
	err := s.Objects.Delete(ctx, s.stackKey(stack, region, file), objectstore.Condition{})
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("deleting %s of stack %s in %s: %w", file.Name(), stack, partition.Region(region), err)
	}
	return nil
}
