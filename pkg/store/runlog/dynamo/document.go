package dynamo

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxBody is the maximum size of a document inside an item, in bytes. DynamoDB's limit of 400 KB also counts the keys and the other
// attributes (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Constraints.html).
const maxBody = 350 << 10

// newWriteID returns a random ID that identifies one write of an object, a transaction or a header version.
func newWriteID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// document encodes v and builds its DynamoDB item. If the encoding is too large for an item, it is first stored in S3 under the key
// `object`, and the item refers to that key. The key is then returned as `overflow`, so that the caller can delete the S3 object if
// DynamoDB rejects the item.
func (s *Store) document(ctx context.Context, v any, pk, sk, object string) (item map[string]types.AttributeValue, overflow string, err error) {
	body, err := runlog.Encode(v)
	if err != nil {
		return nil, "", fmt.Errorf("encoding it: %w", err)
	}
	item = key(pk, sk)
	if len(body) <= maxBody {
		item["body"] = text(string(body))
		return item, "", nil
	}
	if s.Objects == nil {
		return nil, "", fmt.Errorf("its %d bytes are too many for an item", len(body))
	}
	if _, err := s.Objects.Put(ctx, object, body, objectstore.Condition{}); err != nil {
		return nil, "", fmt.Errorf("storing it as object %s: %w", object, err)
	}
	item["object"] = text(object)
	return item, object, nil
}

// decode decodes the JSON document of a DynamoDB item into v. If the document was too large for the item, decode fetches it from S3.
func (s *Store) decode(ctx context.Context, item map[string]types.AttributeValue, v any) error {
	body := []byte(textOf(item, "body"))
	name := "item " + textOf(item, "pk") + " " + textOf(item, "sk")
	if object := textOf(item, "object"); object != "" {
		if s.Objects == nil {
			return fmt.Errorf("it is in object %s, and there is no object store", object)
		}
		o, err := s.Objects.Get(ctx, object)
		if err != nil {
			return fmt.Errorf("it is in object %s: %w", object, hideNotFound(err))
		}
		body = o.Body
		name = "object " + object
	}
	return runlog.Decode(name, body, v)
}

// discard deletes a document's S3 object after its item could not be written. If that fails, the object is never read, and the bucket's
// lifecycle rule removes it later.
func (s *Store) discard(ctx context.Context, object string) {
	if object == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = s.Objects.Delete(ctx, object, objectstore.Condition{})
}

// hideNotFound replaces an ErrNotFound from the object store with a plain error. A document that is too large for an item is kept in S3. If
// that S3 object is missing, callers must not conclude that the document was never written.
func hideNotFound(err error) error {
	if errors.Is(err, objectstore.ErrNotFound) {
		return errors.New("the object is gone")
	}
	return err
}
