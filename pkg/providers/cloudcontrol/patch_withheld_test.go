package cloudcontrol

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAPatchSendsWhatNoReadHasReturned(t *testing.T) {
	declared := map[string]any{"DestinationRegion": "eu-west-1", "SnapshotCopyGrantName": "grant", "DBName": "db", "MaintenanceTrackName": "current"}
	req := provider.Request{Type: "AWS::Redshift::Cluster", Withheld: []string{"DBName", "DestinationRegion", "SnapshotCopyGrantName"}}

	got := redeclared(req, declared, declared, map[string]any{"SnapshotCopyGrantName": "grant"}, nil)

	// DBName is create-only, and somebody has removed MaintenanceTrackName.
	if want := []PatchOperation{{Op: "add", Path: "/DestinationRegion", Value: "eu-west-1"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("it adds %v", got)
	}
}
