package signin

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// mfaClient assumes a role that needs MFA, and asks for the MFA code only once.
//
// An MFA code is valid for only one request. The client therefore exchanges it for 12-hour session credentials, with which it can assume
// the role repeatedly (https://docs.aws.amazon.com/STS/latest/APIReference/API_GetSessionToken.html). That works only with an IAM user's
// long-term keys, and only for role sessions of at most an hour. In other cases, the client passes the code directly to AssumeRole, and the
// role's credentials can't be renewed.
//
// mfaClient needs no lock, because its only caller (the type session) makes one call at a time.
type mfaClient struct {
	client  *sts.Client
	device  string
	askCode func(string) (string, error)

	// withMFA is an STS client that uses the credentials from GetSessionToken. It is nil until AWS has accepted the MFA code there.
	withMFA *sts.Client
	// only caches the response of AssumeRole if the MFA code was passed directly to that call, instead of to GetSessionToken. The call
	// can't be repeated, because an MFA code works only once.
	only *sts.AssumeRoleOutput
}

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (m *mfaClient) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	switch {
	case m.withMFA != nil:
		return m.withMFA.AssumeRole(ctx, in, opts...)
	case m.only != nil:
		return m.only, nil
	}
	code, err := m.askCode(m.device)
	if err != nil {
		return nil, err
	}
	var viaSession error
	if client := m.startSession(ctx, in, code); client != nil {
		out, err := client.AssumeRole(ctx, in, opts...)
		if err == nil {
			m.withMFA = client
			return out, nil
		}
		viaSession = err
	}
	withCode := *in
	withCode.SerialNumber = &m.device
	withCode.TokenCode = &code
	if m.only, err = m.client.AssumeRole(ctx, &withCode, opts...); err != nil {
		return nil, cmp.Or(viaSession, err)
	}
	return m.only, nil
}

// startSession exchanges the MFA code for temporary credentials with GetSessionToken, and returns an STS client that uses them. It returns
// nil if that call fails, or if the AssumeRole request asks for more than an hour.
func (m *mfaClient) startSession(ctx context.Context, in *sts.AssumeRoleInput, code string) *sts.Client {
	if time.Duration(aws.ToInt32(in.DurationSeconds))*time.Second > time.Hour {
		return nil
	}
	out, err := m.client.GetSessionToken(ctx, &sts.GetSessionTokenInput{SerialNumber: &m.device, TokenCode: &code})
	if err != nil || out.Credentials == nil {
		return nil
	}
	return sts.New(m.client.Options(), func(o *sts.Options) {
		c := out.Credentials
		o.Credentials = credentials.NewStaticCredentialsProvider(aws.ToString(c.AccessKeyId), aws.ToString(c.SecretAccessKey), aws.ToString(c.SessionToken))
	})
}
