package scorecard

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Load reads a file with one Result a line. A file that does not exist has none.
func Load(file string) ([]Result, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return parse(file, data)
}

func parse(file string, data []byte) (results []Result, err error) {
	for line := range bytes.Lines(data) {
		var r Result
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w; delete that line to play its case again", file, len(results)+1, err)
		}
		results = append(results, r)
	}
	return results, nil
}

// Append adds a result to a file in one write, so that a run can be interrupted at any time.
func Append(file string, r Result) error {
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}

	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}

	_, err = f.Write(append(line, '\n'))
	return errors.Join(err, f.Close())
}

// Save replaces a file with some results.
func Save(file string, results []Result) error {
	err := os.WriteFile(file, nil, 0o644)
	for _, r := range results {
		err = errors.Join(err, Append(file, r))
	}
	return err
}
