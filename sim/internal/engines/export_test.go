package engines

var EntryOf = entryOf
var ItemPath = itemPath
var NameOf = nameOf
var Walk = walk
