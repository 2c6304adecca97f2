package fakeaws

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Parameter is an SSM parameter.
type Parameter struct{ Name, Type, Value string }

func (c *Contents) ssm(operation string, in Parameter) (any, *Error) {
	stored, exists := c.Parameters[in.Name]
	switch {
	case operation == "GetParameter" && exists:
		return map[string]Parameter{"Parameter": stored}, nil
	case operation == "GetParameter":
		return nil, &Error{Code: "ParameterNotFound"}
	case operation == "PutParameter" && exists:
		return nil, &Error{Code: "ParameterAlreadyExists"}
	case operation == "PutParameter":
		c.Parameters[in.Name] = in
		return struct{}{}, nil
	}
	return nil, NotImplemented(operation)
}

type kmsRequest struct {
	CiphertextBlob    []byte
	EncryptionContext map[string]string
}

// kms encrypts nothing: a "ciphertext" is the encryption context followed by the data key. As in AWS, it can be decrypted only
// with the same encryption context.
func kms(operation string, in kmsRequest) (any, *Error) {
	context := fmt.Append(nil, in.EncryptionContext)
	switch operation {
	case "GenerateDataKey":
		key := make([]byte, 32)
		_, _ = rand.Read(key) // rand.Read never fails.
		return map[string][]byte{"Plaintext": key, "CiphertextBlob": append(context, key...)}, nil
	case "Decrypt":
		key, ok := bytes.CutPrefix(in.CiphertextBlob, context)
		if !ok {
			return nil, &Error{Code: "InvalidCiphertextException"}
		}
		return map[string][]byte{"Plaintext": key}, nil
	}
	return nil, NotImplemented(operation)
}

// sts lets the caller assume any role. The access key ID of the session is the account of the role.
func sts(w http.ResponseWriter, r *http.Request, account string) {
	role := strings.Split(r.FormValue("RoleArn"), ":")
	switch action := r.FormValue("Action"); {
	case action == "GetCallerIdentity":
		queryResult(w, action, "<Account>%s</Account><UserId>%s</UserId><Arn>arn:aws:iam::%[1]s:user/developer</Arn>", account, UserID)
	case action == "AssumeRole" && len(role) > 4:
		queryResult(w, action, "<Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>test</SecretAccessKey>"+
			"<SessionToken>test</SessionToken><Expiration>%s</Expiration></Credentials>", role[4], time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	default:
		queryError(w, "InvalidAction", action+" is not implemented")
	}
}

// queryResult writes a response of the AWS query protocol.
func queryResult(w http.ResponseWriter, action, format string, args ...any) {
	fmt.Fprintf(w, "<%sResponse><%[1]sResult>%s</%[1]sResult></%[1]sResponse>", action, fmt.Sprintf(format, args...))
}

func queryError(w http.ResponseWriter, code, message string) {
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprintf(w, "<ErrorResponse><Error><Code>%s</Code><Message>%s</Message></Error></ErrorResponse>", code, message)
}
