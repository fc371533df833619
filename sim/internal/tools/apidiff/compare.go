package main

import (
	"cmp"
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// api has the importable packages of a module, by path.
type api map[string]*types.Package

func loadAPI(dir string) (api, error) {
	config := &packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedImports}
	loaded, err := packages.Load(config, "./...")
	if err != nil {
		return nil, err
	}
	found := api{}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, fmt.Errorf("load %s: %w", p.PkgPath, p.Errors[0])
		}
		if !isInternal(p.Types) && p.Name != "main" && slices.ContainsFunc(p.Types.Scope().Names(), token.IsExported) {
			found[p.PkgPath] = p.Types
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s has no importable package", dir)
	}
	return found, nil
}

// compare returns how the API of the module in dir differs from a baseline: the changes that can
// break a program, and the compatible ones, which are nearly always additions.
func compare(dir, baseline string) (incompatible, added []string, err error) {
	old, err := readBaseline(baseline)
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", baseline, err)
	}
	current, err := loadAPI(dir)
	if err != nil {
		return nil, nil, err
	}
	for path, p := range old {
		if current[path] == nil {
			incompatible = append(incompatible, path+": removed")
			delete(old, path)
			continue
		}
		undoMoves(p, current[path])
	}
	currentInternal := internalTypes(slices.Collect(maps.Values(current)))
	for path := range current {
		p := cmp.Or(old[path], types.NewPackage(path, "")) // Every name of a new package is an addition.
		adopt(p, internalTypes([]*types.Package{p}))
		adopt(current[path], currentInternal)
		for _, c := range apidiff.Changes(p, current[path]).Changes {
			if c.Compatible {
				added = append(added, path+": "+strings.ReplaceAll(c.Message, path+".", ""))
			} else {
				incompatible = append(incompatible, path+": "+c.Message)
			}
		}
	}
	slices.Sort(incompatible)
	slices.Sort(added)
	return incompatible, added, nil
}

// undoMoves gives each type that is now behind an alias its old package and name. Package
// apidiff would otherwise report every use of it as changed, and not compare its members.
func undoMoves(old, current *types.Package) {
	for _, name := range old.Scope().Names() {
		was, _ := old.Scope().Lookup(name).(*types.TypeName)
		is, _ := current.Scope().Lookup(name).(*types.TypeName)
		if was == nil || is == nil || was.IsAlias() || !is.IsAlias() {
			continue
		}
		if moved, ok := types.Unalias(is.Type()).(*types.Named); ok {
			*moved.Obj() = *types.NewTypeName(is.Pos(), current, name, moved)
		}
	}
}

func isInternal(p *types.Package) bool { return strings.Contains(p.Path()+"/", "/internal/") }

// internalTypes returns the types of the internal packages that roots import,
// directly or not.
func internalTypes(roots []*types.Package) (found []*types.TypeName) {
	host, _, _ := strings.Cut(roots[0].Path(), "/") // leaves out the standard library
	for i := 0; i < len(roots); i++ {
		p := roots[i]
		for _, imported := range p.Imports() {
			if strings.HasPrefix(imported.Path(), host+"/") && !slices.Contains(roots, imported) {
				roots = append(roots, imported)
			}
		}
		for _, name := range p.Scope().Names() {
			if t, ok := p.Scope().Lookup(name).(*types.TypeName); ok && isInternal(p) && t.Pkg() == p && !t.IsAlias() {
				found = append(found, t)
			}
		}
	}
	return found
}

// adopt turns internal types into unexported types of p. No program can name their packages,
// so these may move, but it can use their members, which apidiff compares only within p.
func adopt(p *types.Package, internal []*types.TypeName) {
	for _, t := range internal {
		*t = *types.NewTypeName(t.Pos(), p, "_"+strings.TrimPrefix(t.Name(), "_"), t.Type())
	}
}
