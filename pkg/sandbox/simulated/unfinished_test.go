package simulated_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/provider/providertest"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
)

func TestWhatFollowsAnUnfinishedCreateWaitsOnlyIfAWSWould(t *testing.T) {
	const database, small = "AWS::RDS::DBInstance", `{"Engine": "postgres", "DBInstanceClass": "db.t3.micro"}`
	const certificate, domain = "AWS::CertificateManager::Certificate", `{"DomainName": "a.example.com"}`
	for _, c := range []struct {
		name, typeName, created, next string
		blocked                       bool
	}{
		{"a takeover", database, small, small, false},
		{"a change of a database", database, small, `{"Engine": "postgres", "DBInstanceClass": "db.t3.large"}`, true},
		{"a delete of a database", database, small, "", true},
		{"a delete of a certificate", certificate, domain, "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			clk := clocktest.NewFake(time.Unix(2e9, 0))
			box, client := serve(t, sandbox.Options{Speed: 1, Clock: clk})
			p := &simulated.Snapshots{Provider: &simulated.Direct{Client: client, Clock: clk}, Client: client}
			must := func(progress provider.Progress, err error) provider.Progress {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
				return progress
			}
			req := provider.Request{Account: account, Region: region, Type: c.typeName, Token: "create", Properties: providertest.Properties(t, c.created)}
			req.PhysicalID = must(p.Poll(t.Context(), req, *must(p.Create(t.Context(), req)).Handle)).PhysicalID
			if _, err := p.Read(t.Context(), req); err != nil {
				t.Errorf("a plan would take the resource for deleted: %v", err)
			}

			req.Token = "next"
			req.Previous = req.Properties
			req.Unfinished = &provider.Unfinished{Create: true}
			begin := p.Update
			if c.next == "" {
				begin = p.Delete
				req.FinalSnapshot = "last"
			} else {
				req.Properties = providertest.Properties(t, c.next)
			}
			progress := must(begin(t.Context(), req))
			if progress.OnlyReads == c.blocked {
				t.Errorf("OnlyReads is %t", progress.OnlyReads)
			}

			for !progress.Done {
				clk.Advance(time.Minute)
				progress = must(p.Poll(t.Context(), req, *progress.Handle))
			}
			if c.next == "" {
				if taken, err := box.Snapshots(t.Context()); len(taken) != 1 {
					t.Errorf("the snapshots are %v: %v", taken, err)
				}
			} else if got := progress.Observed["DBInstanceClass"]; got != req.Properties["DBInstanceClass"] {
				t.Errorf("the class is %v", got)
			}
		})
	}
}
