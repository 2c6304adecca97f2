package diff

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// namedLikeAGrant matches the types that may exist to give somebody access.
var namedLikeAGrant = regexp.MustCompile(`::\w*(Grant|Permission|Member|Assignment|Entitlement|AccessEntry|AccessPolicy|RoleBinding)\w*$`)

// grantsNothing has the types that are only named like a grant. They enroll an account or an interface in a service, restrict users, let a
// service use a key, or are the place to which grants belong.
var grantsNothing = strings.Fields(`AWS::CleanRooms::Membership AWS::Detective::MemberInvitation AWS::EC2::TransitGatewayMulticastGroupMember
	AWS::GuardDuty::Member AWS::Macie::Member AWS::ManagedBlockchain::Member AWS::QuickSight::CustomPermissions AWS::Redshift::SnapshotCopyGrant
	AWS::S3::AccessGrantsInstance AWS::S3::AccessGrantsLocation`)

func TestEachTypeThatIsNamedLikeAGrantIsClassified(t *testing.T) {
	for _, name := range schema.Names() {
		access := resourcetype.Of(name).Access
		grants := access.Grants != "" || access.Form != 0
		if harmless := slices.Contains(grantsNothing, name); namedLikeAGrant.MatchString(name) && grants == harmless {
			t.Errorf("%s needs either an Access in package resourcetype or a place in grantsNothing", name)
		}
	}
}
