package signin

import (
	"context"
	"os"
	"os/exec"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

// processProvider returns a replacement for the SDK's provider of a credential_process, or nil if the credentials come from elsewhere. The
// SDK passes the command line to cmd.exe with Go's quoting, which breaks a line that has quotes (aws/aws-sdk-go-v2#3208).
func (l *loader) processProvider(credentials aws.CredentialsProvider) *processcreds.Provider {
	if !aws.IsCredentialsProvider(credentials, (*processcreds.Provider)(nil)) {
		return nil
	}

	line := l.sourceProfile().CredentialProcess
	return processcreds.NewProviderCommand(processcreds.NewCommandBuilderFunc(func(ctx context.Context) (*exec.Cmd, error) {
		cmd := child.Shell(ctx, line)
		// The process may ask for an MFA code.
		cmd.Stdin = os.Stdin
		cmd.Stderr = os.Stderr
		return cmd, nil
	}))
}
