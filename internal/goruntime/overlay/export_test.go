package overlay

type MissingError = missingError
