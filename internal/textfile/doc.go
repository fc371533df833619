// Package textfile reads text as editors and spreadsheets save it, and keeps spreadsheets from
// evaluating the text that wlmsim writes. Start reading at [NewReader].
package textfile
