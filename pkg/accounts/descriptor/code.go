package descriptor

import "github.com/slipway-cdk/slipway/pkg/lib/lazy"

// CodeBucket returns the name of the bucket that has the code of a region's control planes, and nothing else.
func CodeBucket(account, region string) string { return "slipway-assets-" + account + "-" + region }

var codeBucket = lazy.Regexp(`(?i)^slipway-assets-[0-9]{12}-[a-z]+(-[a-z]+)+-[0-9]+$`)

// IsCodeBucket reports whether a name is the CodeBucket of any account and region.
func IsCodeBucket(name string) bool { return codeBucket().MatchString(name) }
