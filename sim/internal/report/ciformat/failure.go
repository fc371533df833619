package ciformat

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Failure is the error that has ended a command.
type Failure struct {
	Command string // such as "wlmsim run"
	Message string
	// Files lists the invalid files, if they are the cause. They are then reported instead of Message.
	Files []InvalidFile
	// Printable is applied to each message and path, before it is escaped. It removes what no output may have, such
	// as passwords.
	Printable func(string) string
}

// InvalidFile is a scenario file that a command could not use.
type InvalidFile struct {
	Path string
	Err  error // Err is the reason. If it is a [scenario.ValidationErrors], it has lines and columns.
}

// Write reports the failure as error annotations if format is "github", and as test cases with an error if it is
// "junit". For any other format it writes nothing.
func (f Failure) Write(w io.Writer, format string) error {
	switch format {
	case "github":
		var text strings.Builder
		if len(f.Files) == 0 {
			fmt.Fprintf(&text, "::error title=%s::%s\n", Property(f.Command), Message(f.Printable(f.Message)))
		}
		for _, file := range f.Files {
			f.annotate(&text, file)
		}
		_, err := io.WriteString(w, text.String())
		return err
	case "junit":
		all := junit.Testsuites{Name: "wlmsim", Time: noTime}
		if len(f.Files) == 0 {
			all.AddSuite(f.suite(junit.Testsuite{Name: f.Command}, "command", "error", f.Message))
		}
		for i, file := range f.Files {
			path := XMLText(f.Printable(file.Path))
			all.AddSuite(f.suite(junit.Testsuite{ID: i, Name: path, File: path}, "invalid scenario", "invalid", file.Err.Error()))
		}
		return all.WriteXML(w)
	}
	return nil
}

// noTime is the duration of a JUnit element for which nothing ran. Some readers cannot add up a missing one.
const noTime = "0.000"

func (f Failure) annotate(text *strings.Builder, file InvalidFile) {
	errs, ok := errors.AsType[scenario.ValidationErrors](file.Err)
	if !ok {
		errs = scenario.ValidationErrors{{Message: file.Err.Error()}}
	}
	path := File(f.Printable(file.Path))
	for _, e := range errs[:min(len(errs), scenario.MaxShownErrors)] {
		// If the error lies in a --set argument or in a trace, its position does not refer to the scenario file.
		// Annotate line 1 then, and put the position into the message.
		position, message := fmt.Sprintf("line=%d,col=%d", max(1, e.Line), max(1, e.Col)), e.Message
		if e.File != "" && e.File != file.Path {
			position, message = "line=1", fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Col, message)
		}
		fmt.Fprintf(text, "::error file=%s,%s,title=invalid scenario::%s\n", path, position, Message(f.Printable(message)))
	}
}

// suite completes an empty suite with one test case, which has an error.
func (f Failure) suite(suite junit.Testsuite, testName, errorType, message string) junit.Testsuite {
	details := XMLText(f.Printable(message))
	firstLine, _, _ := strings.Cut(details, "\n")
	suite.Time = noTime
	suite.AddTestcase(junit.Testcase{
		Name:      testName,
		Classname: suite.Name,
		Time:      noTime,
		Error:     &junit.Result{Type: errorType, Message: firstLine, Data: details},
	})
	return suite
}
