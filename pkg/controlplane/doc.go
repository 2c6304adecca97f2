// Package controlplane connects the engine to AWS for the Lambda functions of a control plane: state in S3, the run log in DynamoDB,
// executions in Step Functions, and resources through Cloud Control. It has no engine logic of its own. Package local is its counterpart
// for --local.
//
// The engine changes a stack under the execution role that the admission policy chose, in the control plane's account or another one.
// Without a role it works only in its own account. Every client then rejects a stack of another account, so that the stack is not
// deployed to the wrong one.
package controlplane
