package run_test

import "testing"

func TestAReaderGetsTheAttributeThatAnUpdateInPlaceChanges(t *testing.T) {
	schedule := func(group string) object {
		return object{
			"GroupName": group, "ScheduleExpression": "rate(1 day)", "FlexibleTimeWindow": object{"Mode": "OFF"},
			"Target": object{"Arn": "arn:aws:sqs:eu-west-1:123456789012:q", "RoleArn": "arn:aws:iam::123456789012:role/r"},
		}
	}

	for _, c := range []struct {
		typeName, attribute string
		before, after       object
	}{
		{"IAM::User", "Arn", object{"Path": "/a/"}, object{"Path": "/b/"}},
		{"IAM::Group", "Arn", object{"Path": "/a/"}, object{"Path": "/b/"}},
		{"Scheduler::Schedule", "Arn", schedule("a"), schedule("b")},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			app := func(properties object) object {
				return resources(object{
					"Source": typed(c.typeName, properties),
					"Reader": topic(object{"DisplayName": att("Source", c.attribute)}),
				})
			}
			w := newWorld(t)
			numberWrites(w, c.attribute, "value %d")
			w.succeeded(w.deploy(app(c.before)))

			w.succeeded(w.deploy(app(c.after)))

			same[any](w, "the value of the reader", "value 2", w.record("App").Resources["Reader"].Properties["DisplayName"])
		})
	}
}
