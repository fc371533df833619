package history

const MaxLine = maxLine
