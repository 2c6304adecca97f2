package gen

import "fmt"

func oneQueue(a *app) {
	s := a.stack("OneQueue")
	switch a.version {
	case 1:
		s.queue("Queue", object{"VisibilityTimeout": 30})
	case 2: // This version updates the queue in place.
		s.queue("Queue", object{"VisibilityTimeout": 60})
	case 3: // This version replaces the queue, because a queue's name can't be changed.
		s.queue("Queue", object{"VisibilityTimeout": 60, "QueueName": "gen-one-queue"})
	case 4: // This version changes the logical ID, so the engine sees a different resource.
		s.queue("Inbox", object{"VisibilityTimeout": 60})
	}
}

// chainOf builds an app with n SSM parameters, each of which refers to the previous one. Version 2 of the app gives the middle parameter a
// custom name, which forces its replacement. Version 3 changes the first parameter's value, and that change propagates down the chain.
func chainOf(n int) func(*app) {
	return func(a *app) {
		s := a.stack(fmt.Sprintf("Chain%d", n))
		id := func(i int) string { return fmt.Sprintf("Link%02d", i) }
		head := "start"
		if a.since(3) {
			head = "changed"
		}
		s.parameterOf(id(1), head)
		for i := 2; i <= n; i++ {
			p := object{"Type": "String", "Value": join("/", att(id(i-1), "Value"), "to", ref(id(i-1)))}
			if i%2 == 0 {
				p["Value"] = sub(fmt.Sprintf("%d after ${%s}", i, id(i-1)))
			}
			if i == n/2 && a.since(2) {
				p["Name"] = fmt.Sprintf("/gen/chain-%d/middle", n)
			}
			s.add(id(i), "AWS::SSM::Parameter", p)
		}
		s.output("End", ref(id(n)))
	}
}

func diamond(a *app) {
	s := a.stack("Diamond")
	s.topic("Top", object{"DisplayName": "top"})
	s.parameterOf("Left", sub("left of ${Top}"))
	right := s.queue("Right", object{"Tags": tags("topic", att("Top", "TopicName"))})
	bottom := list{ref("Left"), att(right, "Arn")}
	if a.since(2) { // version 2 adds a resource between the top and the bottom of the graph
		s.parameterOf("Middle", ref("Top"))
		bottom = append(bottom, ref("Middle"))
	}
	s.parameterOf("Bottom", join(" + ", bottom...))
	s.output("Bottom", att("Bottom", "Value"))
}

func lattice(a *app) {
	s := a.stack("Lattice")
	const rows, columns = 6, 5
	id := func(row, column int) string { return fmt.Sprintf("R%dC%d", row, column%columns) }
	for row := range rows {
		for column := range columns {
			if row == 0 {
				s.parameterOf(id(row, column), fmt.Sprintf("seed %d", column))
				continue
			}
			// Each parameter refers to two parameters of the previous row. Join their names rather than their values, because joined values
			// would double in length with each row.
			s.parameterOf(id(row, column), join(" ", ref(id(row-1, column)), ref(id(row-1, column+1))))
		}
	}
}

func fanOut(a *app) {
	s := a.stack("FanOut")
	s.topic("News", nil)
	first := 1
	last := 79
	if a.since(2) {
		first = 11
		last = 84
	}
	for i := first; i <= last; i++ {
		s.parameterOf(fmt.Sprintf("Reader%02d", i), sub(fmt.Sprintf("reader %d of ${News.TopicName}", i)))
	}
}

func fanIn(a *app) {
	s := a.stack("FanIn")
	var items list
	for i := range 40 {
		id := s.parameterOf(fmt.Sprintf("Part%02d", i), fmt.Sprint(i))
		items = append(items, att(id, "Value"))
	}
	s.parameterOf("Sum", join("+", items...))
	s.output("Sum", att("Sum", "Value"))
}

func islands(a *app) {
	s := a.stack("Islands")
	for i := range 100 {
		id := fmt.Sprintf("Island%02d", i)
		switch i % 4 {
		case 0:
			s.queue(id, object{"MessageRetentionPeriod": 60 + i})
		case 1:
			s.topic(id, object{"DisplayName": id})
		case 2:
			s.parameterOf(id, id)
		case 3:
			s.logGroup(id, 1)
		}
	}
}
