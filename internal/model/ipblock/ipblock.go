// Package ipblock knows what EC2 demands of the IPv4 blocks of VPCs and subnets. The plan and the simulated AWS go by the same
// rules (https://docs.aws.amazon.com/vpc/latest/userguide/subnet-sizing.html).
package ipblock

import (
	"cmp"
	"net/netip"
	"slices"
)

// The sizes that a VPC and a subnet may have.
const (
	largest  = 16
	smallest = 28
)

// Rule is what a block has to be.
const Rule = "must be an IPv4 block from /16 to /28"

// Parse reads a block as EC2 does, which drops what lies behind the mask. ok is false for one that no VPC or subnet can have.
func Parse(text string) (block netip.Prefix, ok bool) {
	block, err := netip.ParsePrefix(text)
	if err != nil || !block.Addr().Is4() || block.Bits() < largest || block.Bits() > smallest {
		return block, false
	}
	return block.Masked(), true
}

// Within reports whether one of the VPC's blocks holds the subnet's.
func Within(subnet netip.Prefix, vpc []netip.Prefix) bool {
	return slices.ContainsFunc(vpc, func(b netip.Prefix) bool { return b.Bits() <= subnet.Bits() && b.Contains(subnet.Addr()) })
}

// Overlaps finds blocks that have addresses in common: the position of each that lies in another one, with the position of that.
func Overlaps(blocks []netip.Prefix) map[int]int {
	order := make([]int, len(blocks))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(blocks[a].Addr().Compare(blocks[b].Addr()), cmp.Compare(blocks[a].Bits(), blocks[b].Bits()))
	})
	found := map[int]int{}
	around := -1 // blocks hold each other or are apart: the last one that is in no other
	for _, i := range order {
		if around >= 0 && blocks[around].Overlaps(blocks[i]) {
			found[i] = around
		} else {
			around = i
		}
	}
	return found
}
