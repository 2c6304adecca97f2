package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Digest returns the SHA-256 of the state's content, in hex. It hashes the JSON encoding with sorted keys, and leaves out the fields
// "version" and "lastModified". Two states therefore have the same digest if and only if they have the same content, no matter which tool
// wrote them. A converted state has the digest of its file until it is changed or saved. The digest of nil is "".
//
// The sidecar (the metadata file next to the state) uses the digest to say which version of the state it describes. An ETag can't do that:
// it is known only after the write, and with SSE-KMS it does not depend on the content
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html).
func Digest(r *Record) (string, error) {
	if r == nil {
		return "", nil
	}
	same := *r
	same.Version = 0
	same.LastModified = 0
	encode := same.MarshalJSON
	if same.hasOptionalKeys() {
		encode = same.inOrder
	}
	body, err := encode()
	if err != nil {
		return "", fmt.Errorf("digesting the state of stack %s: %w", r.StackName, err)
	}

	sum := sha256.Sum256(body)
	digest := hex.EncodeToString(sum[:])
	if digest == r.Conversion.Converted {
		return r.Conversion.Stored, nil
	}
	return digest, nil
}

// hasOptionalKeys decides which of two encodings is hashed. It ignores Superseded, and must go on doing so, or stored digests would change.
func (r *Record) hasOptionalKeys() bool {
	if len(r.Extra) > 0 || r.Extensions != (RecordExtensions{}) {
		return true
	}
	for _, res := range r.Resources {
		if res.hasOptionalKeys() {
			return true
		}
	}
	return slices.ContainsFunc(r.Orphans, func(o Orphan) bool { return len(o.Extra) > 0 || o.Resource.hasOptionalKeys() })
}

func (r *Resource) hasOptionalKeys() bool {
	return r != nil && (len(r.Extra) > 0 || r.Extensions != ResourceExtensions{})
}

// inOrder encodes the state with the keys of every object sorted, even inside the optional keys. The resources' properties and
// attributes make up most of the state. They are Go maps, whose keys the JSON encoder sorts anyway, so they need no extra pass.
func (r *Record) inOrder() ([]byte, error) {
	resources := make(map[string]any, len(r.Resources))
	for id, res := range r.Resources {
		if res == nil {
			return nil, fmt.Errorf("resource %s has no entry", id)
		}
		var err error
		if resources[id], err = res.fields(); err != nil {
			return nil, err
		}
	}
	rest := *r
	rest.Resources = nil
	var all map[string]any
	if err := reread(&rest, &all); err != nil {
		return nil, err
	}
	all["resources"] = resources
	body, err := format.Marshal(all)
	if err != nil || !bytes.Contains(body, []byte(`\ufffd`)) {
		return body, err
	}
	// The state may contain invalid UTF-8, which the encoder writes as the escape \ufffd. After the state is saved and read back, that is a
	// valid character, and is written without an escape. Decode and encode once more, so that the digest is the same before and after
	// saving.
	var read any
	if err := unmarshal(body, &read); err != nil {
		return nil, err
	}
	return format.Marshal(read)
}

// fields returns the fields that MarshalJSON writes.
func (r *Resource) fields() (map[string]any, error) {
	all := map[string]any{}
	known := fieldNames(resourceJSON{})
	for field, value := range reflect.ValueOf(r.plain()).Fields() {
		name, optional := strings.CutSuffix(field.Tag.Get("json"), ",omitempty")
		if empty := value.IsZero() || (value.Kind() == reflect.Map || value.Kind() == reflect.Slice) && value.Len() == 0; !optional || !empty {
			all[name] = value.Interface()
		}
	}
	for name, raw := range r.OptionalKeys() {
		if known[name] {
			continue
		}
		var v any
		if err := reread(raw, &v); err != nil {
			return nil, err
		}
		all[name] = v
	}
	return all, nil
}

// reread encodes a value and decodes the result.
func reread(v json.Marshaler, into any) error {
	body, err := v.MarshalJSON()
	if err != nil {
		return err
	}
	return unmarshal(body, into)
}
