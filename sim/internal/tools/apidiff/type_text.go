package main

import (
	"fmt"
	"go/types"
	"slices"
	"strconv"
	"strings"
)

// text returns a type in Go's syntax, and notes the defined types that it exposes. Unlike
// [types.TypeString], it hides some differences in the spelling of identical types: it resolves the module's
// aliases, leaves out the names of parameters, and numbers type parameters, as in func[$0 any]($0).
func (d *describer) text(t types.Type) string {
	switch t := t.(type) {
	case *types.Alias:
		if _, ok := d.module.foreignAliasTarget(t); ok {
			return d.module.name(t.Obj())
		}
		return d.text(t.Rhs())
	case *types.Named:
		return d.namedText(t)
	case *types.TypeParam:
		return "$" + strconv.Itoa(t.Index())
	case *types.Basic:
		return types.Typ[t.Kind()].String() // This turns byte into uint8.
	case *types.Pointer:
		return "*" + d.text(t.Elem())
	case *types.Slice:
		return "[]" + d.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), d.text(t.Elem()))
	case *types.Map:
		return fmt.Sprintf("map[%s]%s", d.text(t.Key()), d.text(t.Elem()))
	case *types.Chan:
		keyword := map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return keyword[t.Dir()] + " " + d.text(t.Elem())
	case *types.Signature:
		return "func" + d.signatureText(t)
	case *types.Struct:
		return d.structText(t)
	case *types.Interface:
		return d.interfaceText(t)
	case *types.Union:
		return d.unionText(t)
	}
	panic(fmt.Sprintf("unknown kind of type %T: %v", t, t))
}

func (d *describer) namedText(t *types.Named) string {
	if d.module.has(t.Obj().Pkg()) && !slices.Contains(d.exposed, t.Origin()) {
		d.exposed = append(d.exposed, t.Origin())
	}
	var args []string
	for i := range t.TypeParams().Len() {
		// In a generic type's own declaration, which has no type arguments, write the type parameters in their
		// place. The text is then the same as for an alias of that type.
		if t.TypeArgs().Len() == 0 {
			args = append(args, d.text(t.TypeParams().At(i)))
		} else {
			args = append(args, d.text(t.TypeArgs().At(i)))
		}
	}
	return d.module.name(t.Obj()) + inBrackets(args)
}

func (d *describer) typeParams(list *types.TypeParamList) string {
	var params []string
	for param := range list.TypeParams() {
		params = append(params, d.text(param)+" "+d.text(param.Constraint()))
	}
	return inBrackets(params)
}

func inBrackets(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func (d *describer) signatureText(s *types.Signature) string {
	params, results := d.tupleTexts(s.Params()), d.tupleTexts(s.Results())
	if s.Variadic() {
		last := len(params) - 1
		params[last] = "..." + strings.TrimPrefix(params[last], "[]")
	}
	text := d.typeParams(s.TypeParams()) + "(" + strings.Join(params, ", ") + ")"
	switch len(results) {
	case 0:
		return text
	case 1:
		return text + " " + results[0]
	}
	return text + " (" + strings.Join(results, ", ") + ")"
}

func (d *describer) tupleTexts(tuple *types.Tuple) (texts []string) {
	for v := range tuple.Variables() {
		texts = append(texts, d.text(v.Type()))
	}
	return texts
}

// structText returns the text of an unnamed struct type. It includes unexported fields and tags, because a program
// that uses such a type must spell them all out.
func (d *describer) structText(s *types.Struct) string {
	var fields []string
	for i := range s.NumFields() {
		text := d.text(s.Field(i).Type())
		if !s.Field(i).Embedded() {
			text = s.Field(i).Name() + " " + text
		}
		if s.Tag(i) != "" {
			text += " " + strconv.Quote(s.Tag(i))
		}
		fields = append(fields, text)
	}
	return "struct{" + strings.Join(fields, "; ") + "}"
}

func (d *describer) interfaceText(i *types.Interface) string {
	elements := d.typeSet(i)
	for method := range i.Methods() {
		elements = append(elements, method.Name()+d.signatureText(method.Signature()))
	}
	if len(elements) == 0 {
		return "any"
	}
	return "interface{" + strings.Join(elements, "; ") + "}"
}

// typeSet returns the elements of a constraint that restrict it by more than methods.
func (d *describer) typeSet(i *types.Interface) (elements []string) {
	for embedded := range i.EmbeddedTypes() {
		if inner, ok := embedded.Underlying().(*types.Interface); !ok || !inner.IsMethodSet() {
			elements = append(elements, d.text(embedded))
		}
	}
	return elements
}

func (d *describer) unionText(u *types.Union) string {
	var terms []string
	for term := range u.Terms() {
		text := d.text(term.Type())
		if term.Tilde() {
			text = "~" + text
		}
		terms = append(terms, text)
	}
	return strings.Join(terms, " | ")
}
