package clitest

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// UnreachableStore is the state bucket of a control plane, which its callers can't read.
type UnreachableStore struct{ objectstore.Store }

// Get implements objectstore.Store.
func (UnreachableStore) Get(context.Context, string) (objectstore.Object, error) {
	return objectstore.Object{}, errors.New("out of reach")
}

// List implements objectstore.Store.
func (UnreachableStore) List(context.Context, string, objectstore.Bounds) ([]objectstore.Info, error) {
	return nil, errors.New("out of reach")
}

// Versioning implements objectstore.Store.
func (UnreachableStore) Versioning() objectstore.Versioned { return nil }
