package sandbox

import (
	"context"
	"database/sql"
	"strconv"
)

// The contents of a store are a set of keys, which stand for its objects, images, items or messages. A key is a row of the `claims` table,
// in a space that belongs to the store alone, so it disappears with the store. Only tests put contents into a store.

const (
	bucketType     = "AWS::S3::Bucket"
	repositoryType = "AWS::ECR::Repository"
	logGroupType   = "AWS::Logs::LogGroup"
)

// notEmptyCodes has the services' error codes for the delete of a store that has contents.
var notEmptyCodes = map[string]string{bucketType: "BucketNotEmpty", repositoryType: "RepositoryNotEmptyException"}

// PutContents adds keys to the contents of a resource of any type, as an application would write data. They stay until the resource is
// deleted, or a custom resource handler of the CDK removes them. If the resource does not exist, the error is a *Refusal with the code
// ResourceNotFoundException.
func (s *Sandbox) PutContents(ctx context.Context, caller Caller, typeName, identifier string, keys ...string) error {
	return s.withStore(ctx, caller, typeName, identifier, func(tx *tx, store resourceRow) error {
		for _, key := range keys {
			if err := tx.exec(`INSERT OR IGNORE INTO claims (space, name, resource) VALUES (?, ?, ?)`, store.contentsSpace(), key, store.id); err != nil {
				return err
			}
		}
		return nil
	})
}

// Contents returns the sorted keys that PutContents has added to a resource and that nothing has removed since. If the resource does not
// exist, the error is a *Refusal with the code ResourceNotFoundException.
func (s *Sandbox) Contents(ctx context.Context, caller Caller, typeName, identifier string) ([]string, error) {
	var keys []string
	err := s.withStore(ctx, caller, typeName, identifier, func(tx *tx, store resourceRow) (err error) {
		keys, err = store.contents(tx)
		return err
	})
	return keys, err
}

// withStore calls use in a transaction, with the resource that has the identifier in Cloud Control or in its service's own API.
func (s *Sandbox) withStore(ctx context.Context, caller Caller, typeName, identifier string, use func(*tx, resourceRow) error) error {
	return s.db.update(ctx, func(tx *tx) error {
		row, found, err := find(tx, caller, typeName, identifier)
		if err == nil && !found {
			row, found, err = findVia(tx, routeDirect, s.shapes[typeName], caller, typeName, identifier, nil)
		}
		if err != nil {
			return err
		}
		if _, exists := row.visible(s.now()); !found || !exists {
			return apiError(codeNotFound, "Resource of type '%s' with identifier '%s' was not found.", typeName, identifier)
		}
		return use(tx, row)
	})
}

func (r resourceRow) contentsSpace() string { return "contents " + strconv.FormatInt(r.id, 10) }

func (r resourceRow) contents(tx *tx) ([]string, error) {
	var keys []string
	err := tx.rows(`SELECT name FROM claims WHERE space = ? ORDER BY name`, []any{r.contentsSpace()}, func(rows *sql.Rows) error {
		var key string
		err := rows.Scan(&key)
		keys = append(keys, key)
		return err
	})
	return keys, err
}

// removeContents removes the keys that match.
func (r resourceRow) removeContents(tx *tx, match func(key string) bool) error {
	keys, err := r.contents(tx)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if !match(key) {
			continue
		}
		if err := tx.exec(`DELETE FROM claims WHERE space = ? AND name = ?`, r.contentsSpace(), key); err != nil {
			return err
		}
	}
	return nil
}

// blockedByContents reports whether the delete of a bucket or repository fails because it is not empty. The direct API stands in for the
// SDK providers, so it empties the store where they do. Other stores are deleted with their contents.
func (o *operation) blockedByContents(store resourceRow) (bool, error) {
	forced := o.deleteContents
	switch o.typeName {
	case bucketType:
		forced = forced || (tagsOf(o.known)[autoDeleteObjectsTag] == "true" && tagsOf(store.model)[autoDeleteObjectsTag] == "true")
	case repositoryType:
		forced = forced || getString(store.model, "EmptyOnDelete") == "true" || getString(o.known, "EmptyOnDelete") == "true"
	default:
		return false, nil
	}
	if forced {
		return false, nil
	}
	keys, err := store.contents(o.tx)
	return len(keys) > 0, err
}
