package draft_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// logs returns an app with the retained bucket "logs".
func (w *world) logs(properties object) request.Stack {
	declared := with(bucket(""), "Properties", collections.Merge(properties, object{"BucketName": "logs"}))
	return w.stack("App", resources(object{"Logs": with(declared, "DeletionPolicy", "Retain")}))
}

// eachImport runs a test for both ways to import the bucket "logs", which has the given live properties.
func eachImport(t *testing.T, live object, test func(w *world, imports func(request.Stack) runlog.Header)) {
	for name, imports := range map[string]func(*world, request.Stack) runlog.Header{
		"import": func(w *world, app request.Stack) runlog.Header { return w.task(tasks.Import, byName, app) },
		"deploy": func(w *world, app request.Stack) runlog.Header {
			return w.finish(w.submit(runlog.CommandDeploy, request.Options{ImportExisting: true}, app))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.cloud.Live["logs"] = scripted.Resource{Type: "AWS::S3::Bucket", Properties: collections.Merge(live, object{"BucketName": "logs"})}
			test(w, func(app request.Stack) runlog.Header {
				h := imports(w, app)
				w.succeeded(h)
				return h
			})
		})
	}
}

// says checks whether a run has a message.
func (w *world) says(h runlog.Header, text string, want bool) {
	w.Helper()
	if got := w.messages(h); strings.Contains(got, text) != want {
		w.Errorf("the %s says %s; that it has %q should be %t", h.Command, got, text, want)
	}
}

func TestAnImportComparesAPropertyThatHasWriteOnlyFields(t *testing.T) {
	expiring := func(days string) object {
		return object{"LifecycleConfiguration": object{"Rules": []any{object{"Status": "Enabled", "ExpirationInDays": days}}}}
	}
	for days, want := range map[string][]string{"3650": {"update Logs"}, "30": nil} {
		eachImport(t, expiring("30"), func(w *world, imports func(request.Stack) runlog.Header) {
			app := w.logs(expiring(days))
			w.says(imports(app), "AWS does not return it", false)
			w.succeeded(w.deploy(app))
			w.changed(want...)
		})
	}
}

func TestAnExtraItemStaysDriftUntilAPlanWarnsOfItsRemoval(t *testing.T) {
	cors := func(method string, origins ...any) object {
		return object{"CorsConfiguration": object{"CorsRules": []any{object{"AllowedMethods": []any{method}, "AllowedOrigins": origins}}}}
	}
	const removal = "may remove items from CorsConfiguration.CorsRules.*.AllowedOrigins"
	eachImport(t, cors("GET", "ours", "partner"), func(w *world, imports func(request.Stack) runlog.Header) {
		app := w.logs(cors("GET", "ours"))
		h := imports(app)
		w.says(h, "AWS has items in CorsConfiguration.CorsRules.*.AllowedOrigins", true)
		w.says(h, removal, false)
		w.matches(app)
		found, _ := drift.Subject{Resource: w.state("App").Resources["Logs"]}.Compare(w.cloud.Live["logs"].Properties)
		if !slices.ContainsFunc(found, func(d drift.Difference) bool { return jsonvalue.Contains(d.Actual, "partner") }) {
			w.Errorf("the drift is %v, want the extra origin", found)
		}
		w.says(w.deploy(w.logs(cors("PUT", "ours"))), removal, true)
	})
}

func TestAnImportTakesAPasswordForUnchangedIfAFieldBesideItDiffers(t *testing.T) {
	w := newWorld(t)
	w.cloud.Live["ann"] = scripted.Resource{Type: "AWS::IAM::User", Properties: object{"UserName": "ann", "LoginProfile": object{"PasswordResetRequired": false}}}
	profile := object{"Password": "initial", "PasswordResetRequired": true}
	user := object{"Type": "AWS::IAM::User", "Properties": object{"UserName": "ann", "LoginProfile": profile}}
	w.succeeded(w.task(tasks.Import, byName, w.stack("App", resources(object{"User": user}))))
	want := object{"Password": "initial", "PasswordResetRequired": false}
	if got := w.state("App").Resources["User"].Properties["LoginProfile"]; !jsonvalue.Equal(got, want) {
		t.Errorf("the next deploy starts from %v, want %v", got, want)
	}
}
