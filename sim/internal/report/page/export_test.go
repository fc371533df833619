package page

const MaxBytes = maxBytes
