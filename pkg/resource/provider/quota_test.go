package provider

import "testing"

func TestAQuotaFailsAtOnce(t *testing.T) {
	for name, e := range map[string]Error{
		"Lambda, reserved concurrency":  {Kind: KindInvalid, Code: "InvalidParameterValueException", Message: "Specified ReservedConcurrentExecutions for function decreases account's UnreservedConcurrentExecution below its minimum value of [10]."},
		"Lambda, through Cloud Control": {Kind: KindUnavailable, Code: "InternalFailure", Message: "Specified ConcurrentExecutions for function decreases account's UnreservedConcurrentExecution below its minimum value of [100]. (Service: Lambda, Status Code: 400, Request ID: 1)"},
		"Lambda, code storage":          {Kind: KindFailed, Code: "CodeStorageExceededException"},
		"DynamoDB, tables":              {Kind: KindThrottled, Code: "LimitExceededException", Message: "Subscriber limit exceeded: There is a limit of 2500 tables per subscriber"},
		"DynamoDB, capacity":            {Kind: KindThrottled, Code: "LimitExceededException", Message: "The requested ReadCapacityUnits, 50000, is above the per table maximum"},
		"API Gateway, as a conflict":    {Kind: KindConflict, Code: "ConflictException", Message: "Maximum number of Integrations for this API has been reached."},
		"EC2, addresses":                {Kind: KindFailed, Code: "AddressLimitExceeded"},
		"IAM, policies":                 {Kind: KindFailed, Code: "GeneralServiceException", Message: "Cannot exceed quota for PoliciesPerRole: 10"},
		"S3, buckets":                   {Kind: KindFailed, Code: "TooManyBuckets"},
	} {
		_ = Refined(&e)
		if !OverQuota(&e) || Retryable(&e) || MayPass(&e) {
			t.Errorf("%s: got %+v, want a quota that is not retried", name, e)
		}
	}
}

func TestALimitOnConcurrentOperationsIsThrottling(t *testing.T) {
	for name, e := range map[string]Error{
		"DynamoDB, tables":                {Kind: KindThrottled, Code: "LimitExceededException", Message: "Subscriber limit exceeded: Only 10 tables can be created, updated, or deleted simultaneously"},
		"DynamoDB, through Cloud Control": {Kind: KindFailed, Code: "ServiceLimitExceeded", Message: "You have exceeded the maximum number of indexed tables that can be created simultaneously"},
		"Kinesis, a rate":                 {Kind: KindFailed, Code: "LimitExceededException", Message: "Rate exceeded for stream s"},
		"Kinesis, creates":                {Kind: KindFailed, Code: "LimitExceededException", Message: "This request would exceed the limit on the number of streams being concurrently created"},
		"EC2, requests":                   {Kind: KindThrottled, Code: "RequestLimitExceeded", Message: "Request limit exceeded."},
		"EC2, snapshots":                  {Kind: KindFailed, Code: "ConcurrentSnapshotLimitExceeded"},
	} {
		_ = Refined(&e)
		if OverQuota(&e) || e.Kind != KindThrottled {
			t.Errorf("%s: got %+v, want throttling", name, e)
		}
	}
}

func TestALimitInUnknownWordsIsRetriedForALimitedTime(t *testing.T) {
	e := Refined(&Error{Kind: KindThrottled, Code: "LimitExceededException", Message: "Subscriber limit exceeded: Table tags are being updated"})
	if OverQuota(e) || e.Kind != KindConflict {
		t.Errorf("got %+v, want a conflict", e)
	}
}

func TestANameOrAHandlerMakesNoQuota(t *testing.T) {
	named := Refined(&Error{Kind: KindNotFound, Code: "NoSuchEntity", Message: "The role with name quota-monitor cannot be found."})
	if OverQuota(named) || !MayPass(named) {
		t.Errorf("got %+v, want an error that eventual consistency may explain", named)
	}
	if e := (&Error{Kind: KindFailed, Code: CodeHandlerFailed, Message: "quota exceeded"}); OverQuota(e) {
		t.Errorf("%v counts as a quota of the resource's service", e)
	}
}
