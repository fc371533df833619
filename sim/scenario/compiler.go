package scenario

import (
	"cmp"
	"maps"
	"strings"
	"unicode"
)

// Compiler compiles many expressions of a file, whose names it collects once.
type Compiler struct {
	known *names
	scope Scope
}

// Compiler returns the compiler for a scope. The file must not change while it is used.
func (f *File) Compiler(scope Scope) *Compiler { return &Compiler{f.names(scope), scope} }

// Compile checks and compiles an expression for a scope. It must be a boolean, except
// in [InExplore], where it can have any type. An expression that is not valid in the
// current language can be one of version 1.
func (c *Compiler) Compile(e Expression) (*Program, error) {
	p, _, err := c.known.compile(e, c.scope != InExplore)
	if err != nil {
		if old := c.known.compileVersion1(e, c.scope != InExplore); old != nil {
			return old, nil
		}
	}
	return p, err
}

// CompileBeside checks and compiles an expectation of an action's answer. Its values are
// those of [AnswerVars].
func (c *Compiler) CompileBeside(a *Action, e Expression) (*Program, error) {
	p, _, err := c.known.beside(a).compile(e, true)
	return p, err
}

// Compile is [Compiler.Compile] for a single expression.
func (f *File) Compile(e Expression, scope Scope) (*Program, error) {
	return f.Compiler(scope).Compile(e)
}

// CompileBeside is [Compiler.CompileBeside] for a single expression.
func (f *File) CompileBeside(a *Action, e Expression) (*Program, error) {
	return f.Compiler(InRun).CompileBeside(a, e)
}

// VarsFor is [File.Vars] with only what some programs mention, so that its cost does not
// grow with the number of steps.
func (f *File) VarsFor(programs []*Program, env Env) map[string]any {
	vars := map[string]any{"load": f.loads(env)}
	for _, p := range programs {
		for id, unanswered := range p.names.mentioned(string(p.text)) {
			if vars[id] == nil {
				vars[id] = cmp.Or(env.Answers[id], unanswered)
			}
		}
	}
	env.functions(vars)
	return vars
}

// mentioned returns the variables whose names are words of an expression.
func (n *names) mentioned(text string) map[string]any {
	if strings.Contains(text, "$env") { // the expression language's name for all variables
		return maps.Clone(n.vars)
	}
	vars := map[string]any{}
	separates := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(disguised(text), separates) {
		if value, known := n.vars[plain(word)]; known {
			vars[plain(word)] = value
		}
	}
	return vars
}
