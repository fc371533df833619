package main

import (
	"fmt"
	"go/types"
	"os"
	"path"
	"strings"

	"golang.org/x/tools/go/packages"
)

// api is what the importable packages of a module offer.
type api struct {
	module  module
	facts   []fact
	aliases map[string]string // the targets of other modules' aliases, such as io/fs.FileMode for os.FileMode
}

// module is the path of a module.
type module string

func (m module) has(p *types.Package) bool {
	return p != nil && strings.HasPrefix(p.Path()+"/", string(m)+"/")
}

// name returns the qualified name of an object. In the module, it begins with only the last element
// of the module's path, which keeps lines short.
func (m module) name(o types.Object) string {
	switch {
	case o.Pkg() == nil:
		return o.Name()
	case m.has(o.Pkg()):
		return path.Base(string(m)) + strings.TrimPrefix(o.Pkg().Path(), string(m)) + "." + o.Name()
	}
	return o.Pkg().Path() + "." + o.Name()
}

// hasName reports whether a result of [module.name] is in the module.
func (m module) hasName(name string) bool {
	short := path.Base(string(m))
	return strings.HasPrefix(name, short+"/") || strings.HasPrefix(name, short+".")
}

// loadAPI type-checks a module from source, so it neither compiles nor depends on the format of export data.
func loadAPI(dir string) (api, error) {
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedModule | packages.NeedImports | packages.NeedDeps |
			packages.NeedTypes | packages.NeedSyntax,
		Dir: dir,
		Env: append(os.Environ(), "CGO_ENABLED=0"),
	}, "./...")
	if err != nil {
		return api{}, err
	}
	var found api
	var importable []*types.Package
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return api{}, fmt.Errorf("load %s: %w", p.PkgPath, p.Errors[0])
		}
		if p.Name != "main" && !strings.Contains(p.PkgPath+"/", "/internal/") {
			found.module = module(p.Module.Path)
			importable = append(importable, p.Types)
		}
	}
	found.facts = describe(found.module, importable)
	if len(found.facts) == 0 {
		return api{}, fmt.Errorf("%s has no importable package", dir)
	}
	found.aliases = foreignAliases(found.module, loaded)
	return found, nil
}

func foreignAliases(m module, loaded []*packages.Package) map[string]string {
	aliases := map[string]string{}
	for p := range packages.Postorder(loaded) {
		for _, name := range p.Types.Scope().Names() {
			o := p.Types.Scope().Lookup(name)
			if target, ok := m.foreignAliasTarget(o.Type()); ok {
				aliases[m.name(o)] = m.name(target)
			}
		}
	}
	return aliases
}

// foreignAliasTarget returns the defined type behind t, if t is an alias that another module declares, and the
// defined type is not generic. A [fact] names such an alias, and not its target, because the target can depend on the
// release of Go. An example is encoding/json.RawMessage.
func (m module) foreignAliasTarget(t types.Type) (*types.TypeName, bool) {
	alias, isAlias := t.(*types.Alias)
	target, isDefined := types.Unalias(t).(*types.Named)
	if !isAlias || !isDefined || m.has(alias.Obj().Pkg()) || target.TypeArgs().Len() > 0 {
		return nil, false
	}
	return target.Obj(), true
}
