package state

import (
	"cmp"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// ValidStackName reports whether CloudFormation accepts a stack name
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_CreateStack.html).
func ValidStackName(name string) bool { return stackNamePattern().MatchString(name) }

var stackNamePattern = lazy.Regexp(`^[A-Za-z][-A-Za-z0-9]{0,127}$`)

// NestedStackName returns the name under which a nested stack's files are stored (docs/maintainers/state-format.md#keys).
func NestedStackName(parent, logicalID string) string { return parent + "~" + logicalID }

// OutermostStack returns the name of a nested stack's root stack. For any other stack it returns name.
func OutermostStack(name string) string {
	outermost, _, _ := strings.Cut(name, "~")
	return outermost
}

// withoutEnvironment returns the name in a stack's address.
func withoutEnvironment(address string) string {
	return address[strings.LastIndexByte(address, '/')+1:]
}

// within reports whether the first stack is the same as the second stack, or is nested in it.
func within(name, other string) bool { return name == other || strings.HasPrefix(name, other+"~") }

// OfAccount returns the store for the stacks of an account other than the bucket's own.
func (s *Store) OfAccount(account string) *Store {
	return &Store{Objects: s.Objects, Clock: s.Clock, Searches: s.Searches, Account: account, Prefix: s.prefix() + "/" + layout.AccountsFolder + "/" + account}
}

func (s *Store) prefix() string {
	if p := strings.Trim(s.Prefix, "/"); p != "" {
		return p
	}
	return layout.DefaultPrefix
}

func (s *Store) clock() clock.Clock {
	return cmp.Or[clock.Clock](s.Clock, clock.Real{})
}

func (s *Store) now() time.Time { return s.clock().Now() }

func (s *Store) stackKey(stack, region string, file *layout.Entry) string {
	return file.Key(s.prefix(), stack, partition.Region(region))
}

// StateKey is the key of a stack's state.
func (s *Store) StateKey(stack, region string) string { return s.stackKey(stack, region, layout.State) }

// LockKey is the key of a stack's lock.
func (s *Store) LockKey(stack, region string) string {
	return s.stackKey(stack, region, layout.StackLock)
}

// JournalKey is the key of a stack's rollback journal.
func (s *Store) JournalKey(stack, region string) string {
	return s.stackKey(stack, region, layout.RollbackJournal)
}

// ExportsKey is the key of the exports index that the commands of one region share.
func (s *Store) ExportsKey(region string) string {
	return layout.Exports.Key(s.prefix(), partition.Region(region))
}

// SidecarKey returns the S3 key of a stack's sidecar, the file with Slipway's own data about the stack. The key does not start with the
// Store's Prefix, because that is reserved for the files that Slipway shares with the cdkd tool. A Prefix other than the default still
// appears later in the key, because two prefixes can each have a stack of the same name.
func (s *Store) SidecarKey(stack, region string) string {
	if p := s.prefix(); p != layout.DefaultPrefix {
		return layout.PrefixedSidecar.Key(p, stack, partition.Region(region))
	}
	return layout.Sidecar.Key(stack, partition.Region(region))
}

// QueuePrefix returns the key prefix of the queue for a stack's lock. Each run that waits for the lock has one object there. These objects
// are Slipway's own, and are not shared with cdkd.
func (s *Store) QueuePrefix(stack, region string) string {
	if p := s.prefix(); p != layout.DefaultPrefix {
		return layout.PrefixedLockTicket.Prefix(p, stack, partition.Region(region))
	}
	return layout.LockTicket.Prefix(stack, partition.Region(region))
}

func (s *Store) eventsPrefix(stack, region string) string {
	return layout.DeploymentEvents.Prefix(s.prefix(), stack, partition.Region(region))
}

func (s *Store) eventsKey(stack, region, runID string) string {
	return layout.DeploymentEvents.Key(s.prefix(), stack, partition.Region(region), runID)
}

func (s *Store) legacyStateKey(stack string) string { return layout.LegacyState.Key(s.prefix(), stack) }

func (s *Store) legacyLockKey(stack string) string { return layout.LegacyLock.Key(s.prefix(), stack) }
