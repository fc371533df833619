package releases

import (
	_ "embed"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

//go:embed requests.txt
var requests string

// sampleScenario is short, and every release ships it.
const sampleScenario = "scenarios/lag/the-limit-holds-before-the-counters-exist.yaml"

// resultCommands has the wlmsim commands whose JSON output is stored for each release. The key is the stored file's
// name, without .json.
var resultCommands = map[string][]string{
	"run": {
		"run", sampleScenario, "scenarios/load/clients-that-give-up-return-their-permits.yaml",
		"--profile", "reviewed,submitted", "--format", "json",
	},
	"explore": {
		"explore", "scenarios/explore/a-limit-shrinks-while-a-search-is-admitted.yaml",
		"--profile", "reviewed", "--preemptions", "1", "--format", "json",
	},
}

// describe returns the build's lines for interface.txt, which list its commands, flags, routes and JSON fields.
func (b Build) describe() ([]string, error) {
	lines, err := b.describeCommands()
	if err != nil {
		return nil, err
	}
	for name, args := range resultCommands {
		out, err := b.output(args...)
		if err != nil {
			return nil, err
		}
		lines = append(lines, describeFields("result "+name, out)...)
	}
	err = b.withCluster([]string{"--nodes", "1", "--allow-holds", "--query-group-alias"}, func(node nodeURL) error {
		routes, err := describeRoutes(newSession(node))
		lines = append(lines, routes...)
		return err
	})
	return lines, err
}

var (
	commandInHelp = regexp.MustCompile(`(?m)^  ([a-z-]+) +[A-Z]`)
	// namesInHelp matches the line that names the rarely used commands.
	namesInHelp = regexp.MustCompile(`(?m)^  [a-z-]+(?:, [a-z-]+)+$`)
	flagInHelp  = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[a-z-]+)`)
)

func (b Build) describeCommands() (lines []string, err error) {
	overview, err := b.output("--help")
	if err != nil {
		return nil, err
	}
	commands := strings.Fields(strings.ReplaceAll(namesInHelp.FindString(string(overview)), ",", ""))
	for _, described := range commandInHelp.FindAllStringSubmatch(string(overview), -1) {
		commands = append(commands, described[1])
	}
	for i := 0; i < len(commands); i++ { // The loop appends the subcommands of ctl.
		command := commands[i]
		help, err := b.output(append(strings.Fields(command), "--help")...)
		if err != nil {
			return nil, err
		}
		if command == "ctl" {
			_, verbs, _ := strings.Cut(string(help), "Commands:\n")
			for _, described := range commandInHelp.FindAllStringSubmatch(verbs, -1) {
				commands = append(commands, "ctl "+described[1])
			}
		}
		lines = append(lines, "command "+command)
		for _, names := range flagInHelp.FindAllStringSubmatch(string(help), -1) {
			for _, name := range strings.Fields(names[1] + " " + names[2]) {
				lines = append(lines, "flag "+command+" "+name)
			}
		}
	}
	return lines, nil
}

// describeRoutes lists the requests that succeed, and the fields of their responses.
func describeRoutes(s session) (lines []string, err error) {
	for _, request := range contentLines(requests) {
		request, routeOnly := strings.CutPrefix(request, "- ")
		response, err := s.send(request)
		if errors.Is(err, errStatus) {
			continue
		}
		if err != nil {
			return nil, err
		}
		route := "route " + strings.Join(strings.Fields(request)[:2], " ")
		lines = append(lines, route)
		if !routeOnly {
			lines = append(lines, describeFields(route, response)...)
		}
	}
	return lines, nil
}

// These recognize the JSON keys that are data, and not field names: array indexes, generated IDs, and the keys of
// the maps in dataMaps. [describeFields] replaces such keys with "*".
var (
	indexOrID = regexp.MustCompile(`^(\d+|[\w-]{22})$`)
	fieldName = regexp.MustCompile(`^[a-z_]+$`)
	dataMaps  = []string{"names", "observed", "observes", "loads", "groups"}
)

// describeFields returns the path and the type of each value of a JSON document.
func describeFields(prefix string, document []byte) (lines []string) {
	walkJSON(document, func(path []string, value any) {
		general := slices.Clone(path)
		for i, key := range path {
			isID := indexOrID.MatchString(key) && !fieldName.MatchString(key)
			inDataMap := i > 0 && slices.Contains(dataMaps, path[i-1])
			if isID || inDataMap {
				general[i] = "*"
			}
		}
		kind := strings.Replace(fmt.Sprintf("%T", value), "json.Number", "number", 1)
		lines = append(lines, prefix+" "+strings.Join(general, ".")+" "+kind)
	})
	return lines
}

// contentLines returns the lines that are neither empty nor comments.
func contentLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}
