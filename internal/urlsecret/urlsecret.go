package urlsecret

import (
	"regexp"
	"strings"
)

// Masked stands for a secret in a message, as it does in [net/url.URL.Redacted].
const Masked = "xxxxx"

const (
	// hostAndPort is the part of a pattern that matches, as one group, an address such as localhost:9200.
	hostAndPort = `((?:[\w.-]+|\[[\da-f:.]+\]):\d+)`
	// restOfURL is the part of a pattern that matches up to a URL's end, but not the punctuation of the text around it.
	restOfURL = `[^\s"]*[^\s"':;,.)\\]`
)

var (
	// urlWithAtInQuery matches a URL that has an "@" in the value of a parameter. That may also be a password with a
	// "?" and a "=", so either side of the "@" may be secret. The groups are the end of the scheme, and the rest.
	urlWithAtInQuery = regexp.MustCompile(`((?::/|//)/*)([^\s"]*\?[^\s"]*=[^\s"]*@(?:` + restOfURL + `)?)`)

	// urlWithPassword matches a URL up to the "@" after its password. Its group is the part before the login.
	// The scheme may be mistyped, or may have lost a slash because the URL was taken for a path and cleaned.
	urlWithPassword = regexp.MustCompile(`((?::/|//)/*)[^\s:/"\[]*:[^\s"]*@`)

	// urlWithToken matches a URL up to the "@" after a login that has no password. The groups are the part before
	// the login, and the login.
	urlWithToken = regexp.MustCompile(`(?i)(://|\bhttps?[:/]+)([^\s:/"\[]+):?@`)

	// urlWithSlashInToken is for a token with a slash, which base64 can have. Only the port after the host tells that
	// from a path with an "@". The third group is that host and port.
	urlWithSlashInToken = regexp.MustCompile(`(?i)(://|\bhttps?[:/]+)([^\s:"\[]+):?@` + hostAndPort)

	// addressWithToken is for a whole argument that has a token but no scheme.
	addressWithToken = regexp.MustCompile(`(^|=)([^\s:/\\]+):?@` + hostAndPort + `/?$`)

	// urlWithQuery matches a URL that has a query. It needs a scheme or a port, or else a pattern such as logs/a?.log
	// would match.
	urlWithQuery = regexp.MustCompile(`(?i)(?:://|\bhttps?[:/]+|:\d+\b)[^\s"?]*\?` + restOfURL)

	// parameters matches the parameters of a query or a fragment. It needs no scheme, and not even the "?", since a log
	// may have only the path, or only the query. The "&&" of an expression and the " #" of a comment begin none.
	parameters = regexp.MustCompile(`(?:\?|[^\s&][&#])[^\s"&=?#]*=` + restOfURL)

	parameterValue = regexp.MustCompile(`=[^&]+`)
)

// Mask masks the login and the values of the query of each URL in a text.
func Mask(text string) string {
	text = urlWithAtInQuery.ReplaceAllString(text, "${1}"+Masked)
	text = urlWithSlashInToken.ReplaceAllString(text, "${1}"+Masked+"@${3}")
	text = urlWithToken.ReplaceAllString(text, "${1}"+Masked+"@")
	text = urlWithPassword.ReplaceAllString(text, "${1}"+Masked+"@")
	text = urlWithQuery.ReplaceAllStringFunc(text, maskBareParameters)
	return parameters.ReplaceAllStringFunc(text, func(query string) string {
		return parameterValue.ReplaceAllString(query, "="+Masked)
	})
}

// maskBareParameters masks the parameters without a value in a match of [urlWithQuery]. Such a parameter may be a
// token, as in ?TOKEN. The "=" with which a token in base64 can end is no value.
func maskBareParameters(match string) string {
	before, query, _ := strings.Cut(match, "?")
	all := strings.Split(query, "&")
	for i, parameter := range all {
		if parameter != "" && !strings.Contains(strings.TrimRight(parameter, "="), "=") {
			all[i] = Masked
		}
	}
	return before + "?" + strings.Join(all, "&")
}

// MaskWhole is like [Mask] for a text that is one URL, which therefore does not end at a space or a quote.
func MaskWhole(url string) string {
	return Mask(strings.NewReplacer(" ", "%20", "\t", "%09", `"`, "%22").Replace(url))
}

// TokenIn returns the login in a command's argument if that login has no password, and otherwise "".
func TokenIn(arg string) string {
	for _, pattern := range []*regexp.Regexp{urlWithSlashInToken, urlWithToken, addressWithToken} {
		if match := pattern.FindStringSubmatch(arg); match != nil {
			return match[2]
		}
	}
	return ""
}

// AmbiguousPartOf returns all that follows the scheme in a command's argument if an "@" there may end a login or
// belong to a query. Otherwise it returns "".
func AmbiguousPartOf(arg string) string {
	const startOfRest = 4 // This is where the second group begins.
	if match := urlWithAtInQuery.FindStringSubmatchIndex(arg); match != nil {
		return arg[match[startOfRest]:]
	}
	return ""
}
