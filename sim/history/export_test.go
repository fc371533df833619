package history

const (
	MaxLine     = maxLine
	ChunkEvents = chunkEvents
)
