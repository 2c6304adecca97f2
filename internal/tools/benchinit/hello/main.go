// Command hello is a Lambda function that does nothing. It is the baseline of benchinit.
package main

import "github.com/aws/aws-lambda-go/lambda"

func main() { lambda.Start(func() (string, error) { return "hello", nil }) }
