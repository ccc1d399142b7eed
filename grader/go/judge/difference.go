//go:build go1.25

package graderharness

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
)

// differingLines quotes the first line in which two files differ, if printed contains a message of
// cmp about these files. The files are searched for in folder.
func differingLines(printed []string, folder string) []string {
	message := regexp.MustCompile(`^(\S+) (\S+) differ: \w+ \d+, line (\d+)$`)
	quotes := []string{}
	for _, line := range printed {
		found := message.FindStringSubmatch(line)
		if found == nil {
			continue
		}
		number, _ := strconv.Atoi(found[3])
		for _, name := range found[1:3] {
			if text, ok := readLine(onlyFileNamed(filepath.Base(name), folder), number); ok {
				quotes = append(quotes, fmt.Sprintf("line %d of %s: %.100q", number, name, text))
			}
		}
	}
	return quotes
}

// onlyFileNamed returns the path of the regular file with this name below folder. The path is empty
// unless there is exactly one such file.
func onlyFileNamed(name, folder string) string {
	paths := []string{}
	_ = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && entry.Name() == name {
			paths = append(paths, path)
		}
		return nil
	})
	if len(paths) != 1 {
		return ""
	}
	return paths[0]
}

// readLine returns the line with this number. The first line has the number 1.
func readLine(path string, number int) (string, bool) {
	file, err := os.Open(path)
	if err != nil {
		return "", false
	}
	defer file.Close()
	for lines := bufio.NewScanner(file); lines.Scan(); number-- {
		if number == 1 {
			return lines.Text(), true
		}
	}
	return "", false
}
