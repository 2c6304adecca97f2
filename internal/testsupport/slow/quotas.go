package slow

import (
	"fmt"
	"strings"
	"time"
)

// Quotas are the service quotas of an account. Zero means no limit.
type Quotas struct {
	// Concurrency is Lambda's quota of concurrent executions.
	Concurrency int
	// VPCs and Addresses count the VPCs and Elastic IP addresses that are created through the account.
	VPCs, Addresses int
}

// NewAccount returns the quotas of a new AWS account. Lambda reduces its quota for new accounts
// (https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html), and their users report 10. The others are the defaults
// (https://docs.aws.amazon.com/vpc/latest/userguide/amazon-vpc-limits.html).
func NewAccount() Quotas { return Quotas{Concurrency: 10, VPCs: 5, Addresses: 5} }

// SetQuotas limits the account, which has no quotas at first.
func (a *Account) SetQuotas(q Quotas) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.usage.Quotas = q
}

// usage tracks what counts toward the quotas.
type usage struct {
	Quotas
	vpcs, addresses int
	// reserved has the reserved concurrency of each function.
	reserved map[string]int
}

// reservation returns the function whose reserved concurrency a call sets or removes, or "", and the new value.
func reservation(c Call) (function string, n int) {
	if method, name, part := c.Function(); method == "DELETE" && part == "" {
		return name, 0
	}
	rest, isConcurrency := strings.CutSuffix(c.Operation, "/concurrency")
	if c.Service != "lambda" || !c.Writes() || !isConcurrency {
		return "", 0
	}
	value, _ := at(parse(c.Body), "ReservedConcurrentExecutions").(float64)
	return rest[strings.LastIndexByte(rest, '/')+1:], int(value)
}

func (u *usage) refuse(c Call, _ time.Time) *apiError {
	switch {
	case c.String() == "ec2 CreateVpc" && u.VPCs > 0 && u.vpcs >= u.VPCs:
		return &apiError{400, "VpcLimitExceeded", "The maximum number of VPCs has been reached."}
	case c.String() == "ec2 AllocateAddress" && u.Addresses > 0 && u.addresses >= u.Addresses:
		return &apiError{400, "AddressLimitExceeded", "The maximum number of addresses has been reached."}
	}
	function, wanted := reservation(c)
	if wanted == 0 || u.Concurrency == 0 {
		return nil
	}
	left := u.Concurrency - wanted + u.reserved[function]
	for _, n := range u.reserved {
		left -= n
	}
	// Lambda keeps 100 executions unreserved, or all of a smaller quota.
	// https://docs.aws.amazon.com/lambda/latest/dg/configuration-concurrency.html
	if least := min(u.Concurrency, 100); left < least {
		return &apiError{400, "InvalidParameterValueException", fmt.Sprintf(
			"Specified ReservedConcurrentExecutions for function decreases account's UnreservedConcurrentExecution below its minimum value of [%d].", least)}
	}
	return nil
}

func (u *usage) follow(c Call, r *response, _ time.Time) {
	if !r.ok() {
		return
	}
	switch c.String() {
	case "ec2 CreateVpc":
		u.vpcs++
	case "ec2 DeleteVpc":
		u.vpcs--
	case "ec2 AllocateAddress":
		u.addresses++
	case "ec2 ReleaseAddress":
		u.addresses--
	}
	if function, n := reservation(c); function != "" {
		u.reserved[function] = n
	}
}
