package main

import "time"

// These are the latencies that the benchmark simulates for AWS requests. They were chosen before the control plane was tuned, and they may
// be raised but never lowered. A figure without a source is an assumption.
const (
	// callerLatency is the round-trip time between the command line and the region. `make bench-peer` uses the same value, and
	// https://github.com/sirupsen/napkin-math lists this value for a transatlantic round trip.
	callerLatency = 100 * time.Millisecond

	// The figures for Step Functions are assumptions, because no benchmark of Standard workflows was found. They are based on the timestamps
	// of two execution histories in public repositories. In those histories, the first state began 18 and 25 ms after the execution started. A
	// task began 45 to 67 ms after it was scheduled, and its state ended 10 to 17 ms after the task ended. A Choice state took less than 1 ms.
	executionStart  = 25 * time.Millisecond
	taskTransition  = 65 * time.Millisecond
	otherTransition = 5 * time.Millisecond

	// warmInvocation is Lambda's overhead for invoking a warm function. A minimal function responds in 13 ms on average
	// (https://github.com/codetalkio/patterns-serverless-rust-minimal, benchmark/response-times.md).
	warmInvocation = 15 * time.Millisecond
	// coldInvocation is the assumed latency of a Lambda cold start. A minimal function (the one cited for warmInvocation) takes about 100
	// to 150 ms. Slipway's functions are much larger, and a new instance also has to open its connections.
	coldInvocation = 400 * time.Millisecond

	// s3Read and s3Write are the medians for small objects in S3 Standard within a region, as collected in
	// https://github.com/cdouglas/endive, UNCONDITIONAL.md. That source gives 61 ms for a conditional write. HEAD is assumed to take as
	// long as a read, and DELETE as long as a write.
	s3Read  = 27 * time.Millisecond
	s3Write = 60 * time.Millisecond
	// s3List is an assumption: a list request takes about 50% longer than a read.
	s3List = 40 * time.Millisecond

	// Measured from Lambda, DynamoDB's median latencies are 7.55 ms for PutItem, 25.3 ms for a transaction of 5 items and 32.1 ms for one
	// of 25 (https://github.com/alexdebrie/dynamodb-performance-testing, put-batch-transaction-performance). Reads, queries and updates are
	// assumed to take as long as PutItem, and smaller transactions as long as one of 5 items.
	dynamoCall        = 8 * time.Millisecond
	dynamoTransaction = 25 * time.Millisecond
	// dynamoTransactionItem is the extra latency for each item of a DynamoDB transaction beyond the first five.
	dynamoTransactionItem = 350 * time.Microsecond

	// otherCall is the assumed latency of a request to STS, KMS, SSM, EventBridge, EC2 or the Step Functions API, and of each request that a
	// provider makes.
	otherCall = 30 * time.Millisecond
)
