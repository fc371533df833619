package cli

import (
	"errors"
	"math/big"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// useDecimalIntegers makes every integer flag of a command and its subcommands decimal. pflag reads integers as Go
// source does, so a script that pads its numbers would get seed 8 for --seed 010, and an error for --seed 008.
func useDecimalIntegers(c *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if isInteger(f) {
			f.Value = decimalValue{f.Value}
		}
	}
	c.Flags().VisitAll(wrap)
	c.PersistentFlags().VisitAll(wrap)
	for _, sub := range c.Commands() {
		useDecimalIntegers(sub)
	}
}

func isInteger(f *pflag.Flag) bool {
	kind := strings.TrimRight(f.Value.Type(), "0123456789")
	return kind == "int" || kind == "uint"
}

// decimalValue is the value of an integer flag that accepts only decimal digits, with an optional sign.
type decimalValue struct{ pflag.Value }

// Set implements [pflag.Value]. The wrapped value checks the number's range.
func (v decimalValue) Set(text string) error {
	n, ok := new(big.Int).SetString(text, 10)
	if !ok {
		return errors.New("not a decimal integer")
	}
	return v.Value.Set(n.String())
}
