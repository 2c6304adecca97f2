// Package controlplane connects the engine to AWS for the Lambda functions of a control plane: state in S3, the run log in DynamoDB,
// executions in Step Functions, and resources through Cloud Control. It has no engine logic of its own. Package local is its counterpart
// for --local.
//
// The engine changes a stack under the execution role that the admission policy chose. The role may be in the control plane's account or in
// another account. If the policy gives no role, the engine uses the functions' own permissions in the control plane's account. Every AWS
// client then rejects stacks that belong to other accounts, so that no stack is deployed to the wrong account.
package controlplane
