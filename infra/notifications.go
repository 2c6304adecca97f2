package main

// topicUse lets a function publish to the notification topic, if there is one.
func (s settings) topicUse() condition {
	return condition{when: s.hasNotificationTopic, name: "notifications", statements: []statement{
		{Sid: "Publish", Action: []string{"sns:Publish"}, Resource: []any{s.notificationTopic}},
	}}
}
