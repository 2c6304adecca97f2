package sample

const dozen = 3 * 4

func spare(eggs int) int { return -(eggs%dozen - dozen) }

func adult(age int) bool { return age >= 18 }

func minor(age int) bool { return age < 18 }

func unchecked(a, b int) bool { return a == b }

func greet(name string) string { return "hello " + name }

func count(to int) (n int) {
	for n != to {
		n++
	}
	return n
}
