package resourcetype

import (
	"cmp"
	"net/netip"
	"slices"
)

// This file has EC2's rules for the IPv4 CIDR blocks of VPCs and subnets. The planner and the simulated AWS share them
// (https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html).

// These are the prefix lengths of the largest and the smallest VPC or subnet.
const (
	largestIPBlock  = 16
	smallestIPBlock = 28
)

// IPBlockRule describes a valid block, for error messages.
const IPBlockRule = "must be an IPv4 block from /16 to /28"

// ParseIPBlock parses a block and clears its host bits, as EC2 does. ok is false if the block is not valid for a VPC or subnet.
func ParseIPBlock(text string) (block netip.Prefix, ok bool) {
	block, err := netip.ParsePrefix(text)
	if err != nil || !block.Addr().Is4() || block.Bits() < largestIPBlock || block.Bits() > smallestIPBlock {
		return block, false
	}
	return block.Masked(), true
}

// IPBlockWithin reports whether one of the VPC's blocks contains the subnet's block.
func IPBlockWithin(subnet netip.Prefix, vpc []netip.Prefix) bool {
	return slices.ContainsFunc(vpc, func(b netip.Prefix) bool { return b.Bits() <= subnet.Bits() && b.Contains(subnet.Addr()) })
}

// IPBlockOverlaps finds overlapping blocks. If blocks[i] lies within blocks[j], the result maps i to j.
func IPBlockOverlaps(blocks []netip.Prefix) map[int]int {
	order := make([]int, len(blocks))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(blocks[a].Addr().Compare(blocks[b].Addr()), cmp.Compare(blocks[a].Bits(), blocks[b].Bits()))
	})
	found := map[int]int{}
	// around is the index of the most recent block that is not inside another block. Comparing with it is enough, because the blocks are
	// sorted, and two CIDR blocks are always either nested or disjoint.
	around := -1
	for _, i := range order {
		if around >= 0 && blocks[around].Overlaps(blocks[i]) {
			found[i] = around
		} else {
			around = i
		}
	}
	return found
}
