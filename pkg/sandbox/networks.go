package sandbox

import (
	"database/sql"
	"net/netip"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// checkCIDR validates the CIDR block of a new VPC or subnet as EC2 does. The size must be valid, and a subnet must lie within its VPC
// and not overlap another subnet. A VPC that the sandbox does not know may have any block.
func (o *operation) checkCIDR(model map[string]any) (f failure, refused bool, err error) {
	written := getString(model, "CidrBlock")
	if written == "" || madeup.Is(written) || o.typeName != "AWS::EC2::VPC" && o.typeName != "AWS::EC2::VPCCidrBlock" && o.typeName != "AWS::EC2::Subnet" {
		return failure{}, false, nil
	}
	block, ok := resourcetype.ParseIPBlock(written)
	if !ok {
		return fail(failureInvalidRequest, "The CIDR of the %s is invalid: it %s", word(o.typeName), resourcetype.IPBlockRule), true, nil
	}
	if o.typeName != "AWS::EC2::Subnet" {
		return failure{}, false, nil
	}
	vpc := getString(model, "VpcId")
	around, partial, err := o.blocks(vpc, "AWS::EC2::VPC", "AWS::EC2::VPCCidrBlock")
	if err != nil {
		return failure{}, false, err
	}
	if len(around) > 0 && !partial && !resourcetype.IPBlockWithin(block, around) {
		return fail(failureInvalidRequest, "The CIDR of the Subnet is invalid: it does not lie in its VPC (InvalidSubnet.Range)"), true, nil
	}
	others, _, err := o.blocks(vpc, "AWS::EC2::Subnet")
	if err != nil {
		return failure{}, false, err
	}
	for _, other := range others {
		if other.Overlaps(block) {
			return fail(failureInvalidRequest, "The CIDR conflicts with another subnet (InvalidSubnet.Conflict)"), true, nil
		}
	}
	return failure{}, false, nil
}

// blocks returns the IPv4 CIDR blocks of the existing resources of these types in a VPC. partial is true if one of them has a made-up
// block, as a VPC from an IPAM pool does.
func (o *operation) blocks(vpc string, types ...string) (found []netip.Prefix, partial bool, err error) {
	for _, typeName := range types {
		err := o.tx.rows(`SELECT json_extract(model, '$.CidrBlock') FROM resources
			WHERE account = ? AND region = ? AND type = ? AND (gone IS NULL OR gone > ?) AND json_extract(model, '$.VpcId') = ?`,
			[]any{o.caller.Account, o.caller.scopeOf(typeName), typeName, millis(o.now), vpc}, func(rows *sql.Rows) error {
				var written sql.NullString
				err := rows.Scan(&written)
				if block, ok := resourcetype.ParseIPBlock(written.String); ok {
					found = append(found, block)
				}
				partial = partial || madeup.Is(written.String)
				return err
			})
		if err != nil {
			return nil, false, err
		}
	}
	return found, partial, nil
}
