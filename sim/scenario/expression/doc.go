// Package expression compiles, evaluates and explains the expressions of scenario files. It does not know the format
// of those files. Start with [NewNames], [Names.Compile] and [Program.Eval].
//
// An expression, such as "load.a.throttled_share < 1%", is compiled to a [Program] by the Expr library
// (expr-lang.org). A share is a ratio, for which 1 means 100%. A metric path, such as stats.d1.g.total_throttled,
// reads a value from the nodes. Its first name, here stats, is called its root.
package expression
