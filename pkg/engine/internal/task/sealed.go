package task

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Everybody who may read the state bucket can read a task's file, so live values that may be secrets are encrypted in it.

func sealedContext(runID string) string { return "task/" + runID }

// Seal encodes and encrypts a value for the task's file.
func (s *Session) Seal(ctx context.Context, v any) ([]byte, error) {
	vault := s.Planner.Sealing.Vault
	if vault == nil {
		return nil, secrets.ErrNoVault
	}
	plain, err := format.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encoding the live values of run %s: %w", s.header.RunID, err)
	}

	sealed, err := vault.Sealer.Seal(ctx, plain, sealedContext(s.header.RunID))
	if awscall.Denied(err) {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "vault_key_missing", Summary: "the live values may be secrets, and can't be encrypted", Detail: err.Error(),
			Next: "Run the command with a role that may use the key for secrets, such as the role that deploys.",
		}}
	}
	return sealed, err
}

// Unseal reverses Seal.
func (s *Session) Unseal(ctx context.Context, sealed []byte, into any) error {
	plain, err := openSealed(ctx, s.Planner.Sealing.Vault, s.header.RunID, sealed)
	if err != nil {
		return err
	}
	return runstore.Unmarshal(plain, into)
}

// SealReport encrypts a report that the caller gets in place of Report.
func (s *Session) SealReport(ctx context.Context, report any) (err error) {
	s.file.SealedReport, err = s.Seal(ctx, report)
	return err
}

// SealedReport returns the result of the task's last SealReport, for Unseal. It is empty if there was none.
func (s *Session) SealedReport() []byte { return s.file.SealedReport }

func openSealed(ctx context.Context, vault *secret.Vault, runID string, sealed []byte) ([]byte, error) {
	if vault == nil {
		return nil, secrets.ErrNoVault
	}
	plain, err := vault.Sealer.Open(ctx, sealed, sealedContext(runID))
	if err != nil {
		return nil, fmt.Errorf("decrypting the live values of run %s: %w", runID, err)
	}
	return plain, nil
}

// callersReport returns the report for the caller of a run.
func (f *taskFile) callersReport(ctx context.Context, vault *secret.Vault, runID string) (report request.TaskReport, err error) {
	report = f.Report
	if len(f.SealedReport) > 0 {
		report.Body, err = openSealed(ctx, vault, runID, f.SealedReport)
	}
	return report, err
}
