package memory_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
)

func TestTheObjectsKeepTheContract(t *testing.T) {
	objectstoretest.Run(t, func(*testing.T) objectstore.Store { return &memory.Objects{} })
}

func TestTheRunLogKeepsTheContract(t *testing.T) {
	runlogtest.Run(t, func(*testing.T) runlog.Store { return &memory.RunLog{} })
}
