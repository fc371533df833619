package main

import (
	"go/types"
	"slices"
	"strings"
)

// These are the kinds of [fact] about a declaration. The subject is an exported name, and the value is its type.
const (
	kindConst = "const" // The fact's value is the type, followed by the constant's value.
	kindVar   = "var"
	kindFunc  = "func"
	kindType  = "type" // The fact's value is the target if the type is an alias, and otherwise the type's own name.
)

// These are the kinds of [fact] whose subject is a defined type that the API exposes, whether or not its name is
// exported.
const (
	kindIs            = "is" // The value is "struct", "interface" or the underlying type.
	kindComparable    = "comparable"
	kindField         = "field"
	kindPromotedField = "promoted-field" // x.Field works, but a struct literal cannot set the field.
	kindMethod        = "method"
	kindPointerMethod = "pointer-method"

	// A fact of this kind lists all methods of an interface, since a new method would break users'
	// implementations. A sealed interface, which has an unexported method, has no such fact and may grow.
	kindImplementedBy = "implemented-by"

	// A fact of these kinds says that a type implements a sealed interface: one with an unexported method. The
	// fact's member names that interface. Other interfaces need no such fact, because the facts about the type's
	// methods already cover them.
	kindImplements        = "implements"
	kindPointerImplements = "pointer-implements"
)

// strongerKind maps a kind of fact to a kind that may replace it without breaking a program. For example, a method
// with a pointer receiver may become one with a value receiver.
var strongerKind = map[string]string{
	kindFunc:              kindVar,
	kindPromotedField:     kindField,
	kindPointerMethod:     kindMethod,
	kindPointerImplements: kindImplements,
}

func isDeclaration(f fact) bool {
	return slices.Contains([]string{kindConst, kindVar, kindFunc, kindType}, f.kind)
}

// describer collects the facts of an API.
type describer struct {
	module  module
	facts   []fact
	exposed []*types.Named // the module's types that the facts mention
}

// describe returns the facts about the exported names of packages, and about all types that these expose.
func describe(m module, importable []*types.Package) []fact {
	d := &describer{module: m}
	for _, p := range importable {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				d.declaration(o)
			}
		}
	}
	for i := 0; i < len(d.exposed); i++ { // The members of a type can expose more types.
		d.definedType(d.exposed[i])
	}
	for _, t := range d.exposed {
		if sealed, ok := t.Underlying().(*types.Interface); ok && isSealed(sealed) {
			d.implementations(t, sealed)
		}
	}
	return d.facts
}

func (d *describer) add(subject types.Object, kind, member, value string) {
	d.facts = append(d.facts, fact{d.module.name(subject), kind, member, value})
}

func (d *describer) declaration(o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		d.add(o, kindConst, "", d.text(o.Type())+" = "+o.Val().ExactString())
	case *types.Var:
		d.add(o, kindVar, "", d.text(o.Type()))
	case *types.Func:
		d.add(o, kindFunc, "", d.text(o.Type()))
	case *types.TypeName:
		generic := o.Type().(interface{ TypeParams() *types.TypeParamList }) // a Named or an Alias
		d.add(o, kindType, "", d.typeParams(generic.TypeParams())+d.text(o.Type()))
	}
}

func (d *describer) definedType(t *types.Named) {
	params := d.typeParams(t.TypeParams())
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		d.add(t.Obj(), kindIs, "", params+"struct")
		if types.Comparable(underlying) {
			d.add(t.Obj(), kindComparable, "", "")
		}
		d.fields(t)
	case *types.Interface:
		words := append([]string{"interface"}, d.typeSet(underlying)...)
		d.add(t.Obj(), kindIs, "", params+strings.Join(words, " "))
		if !isSealed(underlying) {
			var names []string
			for method := range underlying.Methods() {
				names = append(names, method.Name())
			}
			d.add(t.Obj(), kindImplementedBy, "", "{"+strings.Join(names, ", ")+"}")
		}
	default:
		d.add(t.Obj(), kindIs, "", params+d.text(underlying))
	}
	d.methods(t)
}

func (d *describer) fields(t *types.Named) {
	for _, name := range exportedFieldNames(t) {
		found, index, _ := types.LookupFieldOrMethod(t, true, nil, name)
		field, ok := found.(*types.Var)
		switch {
		case !ok: // Record nothing, because the name is ambiguous or a method hides the field.
		case len(index) == 1:
			d.add(t.Obj(), kindField, name, d.text(field.Type()))
		default:
			d.add(t.Obj(), kindPromotedField, name, d.text(field.Type()))
		}
	}
}

// exportedFieldNames returns the names of the exported fields of a struct, and of the structs that it embeds at
// any depth.
func exportedFieldNames(t *types.Named) (names []string) {
	structs := []*types.Struct{t.Underlying().(*types.Struct)}
	for i := 0; i < len(structs); i++ {
		for field := range structs[i].Fields() {
			if field.Exported() && !slices.Contains(names, field.Name()) {
				names = append(names, field.Name())
			}
			if embedded, ok := embeddedStruct(field); ok && !slices.Contains(structs, embedded) {
				structs = append(structs, embedded)
			}
		}
	}
	return names
}

// embeddedStruct returns the declaration of the struct that a field embeds, by value or by pointer.
func embeddedStruct(field *types.Var) (*types.Struct, bool) {
	t := types.Unalias(field.Type())
	if pointer, ok := t.(*types.Pointer); ok {
		t = types.Unalias(pointer.Elem())
	}
	if named, ok := t.(*types.Named); ok {
		t = named.Origin()
	}
	s, ok := t.Underlying().(*types.Struct)
	return s, ok && field.Embedded()
}

func (d *describer) methods(t *types.Named) {
	ofValue := types.NewMethodSet(t)
	for method := range ofValue.Methods() {
		if method.Obj().Exported() {
			d.add(t.Obj(), kindMethod, method.Obj().Name(), d.text(method.Type()))
		}
	}
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if name := method.Obj().Name(); method.Obj().Exported() && ofValue.Lookup(nil, name) == nil {
			d.add(t.Obj(), kindPointerMethod, name, d.text(method.Type()))
		}
	}
}

func isSealed(i *types.Interface) bool {
	return slices.ContainsFunc(slices.Collect(i.Methods()), func(m *types.Func) bool { return !m.Exported() })
}

func (d *describer) implementations(named *types.Named, sealed *types.Interface) {
	for _, t := range d.exposed {
		switch {
		case t == named:
		case types.Implements(t, sealed):
			d.add(t.Obj(), kindImplements, d.module.name(named.Obj()), "")
		case types.Implements(types.NewPointer(t), sealed):
			d.add(t.Obj(), kindPointerImplements, d.module.name(named.Obj()), "")
		}
	}
}
