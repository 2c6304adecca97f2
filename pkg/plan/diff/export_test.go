package diff

// These give the tests in package diff_test the simulated deploy. They can't be in package diff, because they import a package that does.
var (
	InputOf = inputOf
	Deploy  = deploy
)
