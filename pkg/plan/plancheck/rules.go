package plancheck

// Rule says what an approval guarantees. The rules differ on purpose, because each compares the plans at another point of a deploy.
type Rule int

// The table below explains the rules.
const (
	Shown Rule = iota
	Saved
	Resumed
	Rollout
	Live
	Replanned
)

var rules = [...]struct {
	// sameStacks demands that both plans have the same stacks.
	sameStacks bool
	checks     []check
}{
	// Shown holds a stack's own run to the plan that was shown before the deployment. The run plans again under the lock, after earlier
	// stacks have published their values. Its actions may therefore differ, but it must not delete, import or risk anything else.
	Shown: {checks: []check{sameBinding, sameOutsideValues, noFurtherImport, noFurtherDeletion, noFurtherRisk, noRiskOfNewValues}},

	// Saved holds a whole deployment to a plan file, or to the plan that waits for an admission rule's approval. Nothing has been deployed
	// between the two plans, so they must be equal. A plan that does less is refused too, because somebody else has done the rest.
	Saved: {sameStacks: true, checks: []check{sameBasis, noFurtherReplacement, noEarlierDelete, sameActions, noFurtherRisk, noUnshownRisk, sameSSMValues}},

	// Resumed holds the rest of an interrupted command to the plan that it began with. The command has changed the state itself, so no
	// fingerprint of the approved plan matches any more. The state must be its own, and each change must be the rest of an approved one.
	Resumed: {checks: []check{ownState, noFurtherChange, noRiskOfNewValues}},

	// Rollout tells a rollout whether a stack has changed since the plan for its approvers. The rollout's version is fixed, so only the
	// deployed side can differ. It compares content and not ETags, because a run may save the state without changing it. A difference is
	// not yet a refusal: the rollout goes on if it has made the change itself. Its runs are then held to Shown.
	Rollout: {checks: []check{sameContent}},

	// Live holds a deployment that has read the live values again to the plan that was shown. Those values may differ, because AWS and other
	// people go on changing them. They must not show another risk.
	Live: {checks: []check{noFurtherRisk}},

	// Replanned holds the plan with which a deployment begins to the one that was shown, so that a further risk stops it before any stack changes.
	Replanned: {checks: []check{noRiskOfNewValues}},
}
