package lastresort

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/resets"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// phase is one stage of a create, an update or a delete. Each goes through these phases in order. The phases in brackets occur only if the
// resource must first be imported into a new CloudFormation stack.
//
//	create:  creating, reading
//	update:  locating, [releasing, importing,] updating, reading
//	delete:  locating, [releasing, importing,] deleting
//
// If a create fails, its last phase is "discarding". After an update in a temporary stack, a second call has the one phase "leaving".
type phase string

const (
	creating   phase = "creating"
	locating   phase = "locating"
	releasing  phase = "releasing"
	importing  phase = "importing"
	updating   phase = "updating"
	deleting   phase = "deleting"
	reading    phase = "reading"
	discarding phase = "discarding"
	leaving    phase = "leaving"
)

const deleteFailed = "DELETE_FAILED"

// operation holds the data for one step of a create, an update or a delete.
type operation struct {
	position
	req     provider.Request
	service Service
	driver  cfn.Driver
	// stack is the CloudFormation stack as it was read at the start of the step, or nil if it does not exist.
	stack  *cfn.Stack
	result provider.Progress
}

// advance takes the next step of the current phase, unless CloudFormation is still working on the stack.
func (o *operation) advance(ctx context.Context) error {
	if o.Stack != "" {
		stack, err := o.service.Stack(ctx, o.Stack)
		if err != nil || stack.Busy() {
			return err
		}
		o.stack = stack
	}
	switch o.Phase {
	case creating:
		return o.create(ctx)
	case locating:
		return o.locate(ctx)
	case releasing:
		return o.release(ctx)
	case importing:
		return o.importResource(ctx)
	case updating:
		return o.update(ctx)
	case deleting:
		return o.delete(ctx)
	case reading:
		return o.readResult(ctx)
	case discarding:
		return o.discard(ctx)
	case leaving:
		return o.leave(ctx)
	}
	return failure("UnknownHandle", "a newer release has begun the operation")
}

func (o *operation) create(ctx context.Context) error {
	switch {
	case o.stack.Steady():
		o.Phase = reading
		return nil
	case o.stack != nil && o.stack.Status == "ROLLBACK_COMPLETE":
		o.Phase, o.Stack = discarding, o.stack.ID
		return nil
	case o.stack != nil && !o.stack.Empty():
		// Don't delete the CloudFormation stack, because nothing else shows what the failed create left behind.
		return failure("RollbackFailed", "%s; the resource may exist in part, so look at the stack %s and delete it", o.reason(ctx), o.stack.Name)
	}
	change, err := o.desired(o.req.Properties)
	if err != nil {
		return err
	}
	change.New = true
	_, err = o.driver.Apply(ctx, "create", change)
	if !permanent(err) {
		return err
	}
	stack, readErr := o.service.Stack(ctx, o.Stack)
	if readErr != nil || stack != nil && stack.Status != "REVIEW_IN_PROGRESS" {
		return readErr // The change set was executed, so the next step can determine the outcome from the stack's status.
	}
	o.removeEmpty(ctx)
	return err
}

// discard deletes the CloudFormation stack after a failed create, and then reports the failure. It reads the failure reason from
// CloudFormation at that point. The reason may contain a secret, so it is not saved between polls.
func (o *operation) discard(ctx context.Context) error {
	done, err := o.driver.Remove(ctx, o.Stack)
	if !done && !permanent(err) {
		return err
	}
	return rejection("CREATE", o.reason(ctx))
}

func (o *operation) reason(ctx context.Context) string {
	_, reason, err := o.service.Failure(ctx, o.Stack)
	if err != nil {
		return "CloudFormation has failed, and its events can't be read: " + err.Error()
	}
	return reason
}

// removeEmpty requests the deletion of a stack that has never had a resource. Such a stack is harmless, so an error is ignored.
func (o *operation) removeEmpty(ctx context.Context) {
	if stack, err := o.service.Stack(ctx, o.Stack); err == nil && stack != nil && empty(stack) {
		_ = o.service.Delete(ctx, stack.ID)
	}
}

func empty(s *cfn.Stack) bool { return s.Empty() || s.Status == "IMPORT_ROLLBACK_COMPLETE" }

// locate finds the CloudFormation stack through which the resource will be updated or deleted. It uses the stack that Slipway's state
// names. If that stack is missing or out of date, it arranges for the resource to be imported into a new stack.
func (o *operation) locate(ctx context.Context) error {
	if o.stack == nil && o.Deletes {
		deleted, err := o.deletedWithStack(ctx)
		if deleted {
			o.deleted()
		}
		if deleted || err != nil {
			return err
		}
	}
	switch own := o.req.OwnStack; {
	case o.stack != nil && (!own.Stale || own.Identifier == nil):
		return o.proceed()
	case o.stack != nil:
		o.Phase = releasing
	case own.Identifier != nil:
		o.Phase, o.Stack = releasing, importName(o.req)
	default:
		return failure("NoStack", "the resource's CloudFormation stack no longer exists, and CloudFormation can't import %s: "+
			"remove %s from the state with %s", o.req.Type, o.req.PhysicalID,
			addrs.RemoveCommand(addrs.StackRef{Account: o.req.Account, Region: o.req.Region, Name: o.req.Stack}, o.req.LogicalID))
	}
	return nil
}

// deletedWithStack reports whether deleting the resource's CloudFormation stack also deleted the resource. It finds out from the
// DeletionPolicy in the stack's template, which CloudFormation keeps for 90 days after the deletion. It returns false if the template is
// gone.
func (o *operation) deletedWithStack(ctx context.Context) (bool, error) {
	if o.Stack == "" {
		return false, nil
	}
	current, err := o.deployed(ctx)
	if permanent(err) {
		return false, nil
	}
	return current.DeletionPolicy == "Delete" || current.DeletionPolicy == "Snapshot", err
}

// importName returns the name of the CloudFormation stack that an existing resource is imported into. The name is always the same for a
// given resource.
func importName(req provider.Request) string {
	return stackName(req, req.Type, fmt.Sprint(req.OwnStack.Identifier))
}

// proceed begins the update or the delete once the resource is in a CloudFormation stack.
func (o *operation) proceed() error {
	if err := o.checkResource(); err != nil {
		return err
	}
	switch {
	case o.Deletes:
		o.Phase = deleting
	case !o.stack.Steady():
		return o.stuck()
	case o.req.Stop && o.req.OwnStack.Temporary:
		return provider.StoppedBeforeWrite(o.req.Attempt <= 1)
	default:
		o.Phase = updating
	}
	o.Stack = o.stack.ID
	return nil
}

// checkResource returns an error if the resource in the CloudFormation stack is not the one that Slipway's state lists.
func (o *operation) checkResource() error {
	was := o.req.OwnStack.Ref
	now := o.stack.Outputs[refOutput]
	if o.stack.ID != o.req.OwnStack.ID || was == now {
		return nil
	}
	return failure("OtherResource", "the stack %s now manages %s instead of %s: delete the stack, which keeps both, and try again", o.stack.Name, now, was)
}

// stuck returns the error for a stack that CloudFormation refuses to update.
func (o *operation) stuck() error {
	command := "continue-update-rollback"
	if o.stack.Status == deleteFailed {
		command = "delete-stack --retain-resources " + logicalID
	}
	return failure("StackStatus", "the stack %[1]s is %s: run `aws cloudformation %s --stack-name %[1]s`, and try again", o.stack.Name, o.stack.Status, command)
}

// release takes a resource out of its CloudFormation stack, so that the resource can be imported into a new stack. That is needed because
// the old stack's template may be out of date. release deletes the old stack but retains the resource. It then does the same to any stack
// that an earlier import has left behind.
func (o *operation) release(ctx context.Context) error {
	switch {
	case o.stack == nil && o.Stack == importName(o.req):
		o.Phase = importing
		return nil
	case o.stack == nil:
		o.Stack = importName(o.req)
		return nil
	case o.stack.Status == deleteFailed:
		return o.proceed()
	}
	return o.removeRetaining(ctx)
}

// leave deletes a temporary stack.
func (o *operation) leave(ctx context.Context) error {
	if o.stack == nil {
		o.result = provider.Progress{Done: true, PhysicalID: o.req.PhysicalID}
		return nil
	}
	return o.removeRetaining(ctx)
}

// removeRetaining takes one step towards deleting the stack without its resource.
func (o *operation) removeRetaining(ctx context.Context) error {
	if !empty(o.stack) {
		if done, err := o.driver.Retain(ctx, "release-"+hash(o.stack.ID), o.stack.ID); !done {
			return err
		}
	}
	_, err := o.driver.Remove(ctx, o.stack.ID)
	return err
}

func (o *operation) importResource(ctx context.Context) error {
	if o.stack != nil && !empty(o.stack) {
		return o.proceed()
	}
	// This read may fail although the resource exists, because users choose this fallback provider when a resource type's handler is
	// broken. If the read fails, the import that follows shows whether the resource exists.
	live, err := Provider{}.Read(ctx, o.req)
	switch {
	case provider.IsNotFound(err) && o.Deletes:
		o.removeEmpty(ctx)
		o.deleted()
		return nil
	case provider.IsThrottled(err):
		return nil
	}
	change, err := o.imported(o.withName(o.req.Previous, live.Properties))
	if err != nil {
		return err
	}
	if _, err = o.driver.Apply(ctx, "import", change); permanent(err) {
		o.removeEmpty(ctx)
	}
	return err
}

func (o *operation) update(ctx context.Context) error {
	current, err := o.deployed(ctx)
	if err != nil {
		return err
	}
	properties := o.keepingIrreversible(ctx, resets.Apply(o.req, nil).Properties)
	change, err := o.desired(o.withName(properties, current.Properties))
	if err != nil {
		return err
	}
	// Set a stack policy that forbids replacement, once, before the update. Checking the change set is not enough, because it reports some
	// replacements only as "Conditional".
	if o.Polls == 0 {
		if err := o.service.ForbidReplacement(ctx, o.Stack); err != nil {
			return err
		}
	}
	done, err := o.driver.Apply(ctx, "update", change)
	if done {
		o.Phase = reading
	}
	if needsReplacement(err) {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", NoEffect: true, Message: "CloudFormation needs a new resource for this change"}
	}
	return err
}

// needsReplacement reports whether an update was refused because it would have replaced the resource.
func needsReplacement(err error) bool {
	if !permanent(err) {
		return false
	}
	if diag.From(err)[0].Code == codes.CloudFormationWouldReplace {
		return true
	}
	text := err.Error()
	return strings.Contains(text, "denied by stack policy") || strings.Contains(text, "requires replacing")
}

func (o *operation) delete(ctx context.Context) error {
	if o.stack == nil {
		deleted, err := o.deletedWithStack(ctx)
		if deleted || o.Begun[o.Stack] != "" {
			o.deleted()
			return nil
		}
		return cmp.Or(err, failure("NoStack", "someone else has deleted the stack %s, and has kept the resource: try again", cfn.Name(o.Stack)))
	}
	// A change to the DeletionPolicy applies to every resource in the CloudFormation stack, so first check that nobody has added another
	// resource.
	if _, err := o.deployed(ctx); err != nil {
		return err
	}
	policy := "Delete"
	if o.req.FinalSnapshot != "" {
		policy = "Snapshot"
	}
	done, err := o.driver.SetPolicy(ctx, "policy", o.Stack, policy)
	if permanent(err) && !o.stack.Steady() {
		return o.stuck()
	}
	if done {
		done, err = o.deleteWithContents(ctx)
	}
	if done {
		_, err = o.driver.Remove(ctx, o.Stack)
	}
	return err
}

// deleteWithContents has the SDK provider delete a preview's bucket or repository, because CloudFormation does not empty one. It reports
// whether the stack can be deleted now. It must follow the last update of the stack, whose outputs read the resource.
func (o *operation) deleteWithContents(ctx context.Context) (done bool, err error) {
	sdk := o.req.OwnStack.Reader
	requested := o.Begun[o.stack.ID] != ""
	if !o.req.DeleteContents || !resourcetype.EmptiedBySDK(o.req.Type) || sdk == nil || requested {
		return true, nil
	}
	progress, err := sdk.Delete(ctx, o.req)
	// A role that may act only through CloudFormation can still delete an empty resource.
	if provider.IsNotFound(err) || provider.IsAccessDenied(err) {
		return true, nil
	}
	return err == nil && progress.Done, err
}

// deleted marks the delete as done.
func (o *operation) deleted() {
	o.result = provider.Progress{Done: true, PhysicalID: o.req.PhysicalID}
	if o.req.FinalSnapshot != "" && o.Phase != importing {
		o.result.Warning = "CloudFormation names the final snapshot after the stack " + cfn.Name(o.Stack)
	}
}
