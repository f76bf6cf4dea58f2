package api

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// token is an API token. It must not be printed.
type token struct {
	id, secret string
	accepted   bool // by an endpoint, at least once
}

// tokenForm matches user@realm!id=secret (pve-access-control AccessControl.pm, token_full_regex). The secret is currently a UUID.
var tokenForm = lazyregexp.New(`^([^\s[:cntrl:]:/=!@]+@[A-Za-z][A-Za-z0-9.\-_]+![A-Za-z][A-Za-z0-9.\-_]+)=([A-Za-z0-9-]+)$`)

// readToken reads a token file. With a Fault of kind TokenExposed the token is valid, but others can read the file.
func readToken(name string) (token, *proxmox.Fault) {
	f := &proxmox.Fault{Source: proxmox.FromAPI, Part: proxmox.PartAccess, Kind: proxmox.TokenMissing, Where: name}
	if name == "" {
		f.Where, f.Reason, f.Hint = "proxmox.token_file", "no token file is configured", "see "+manual.Page("proxmox.md")
		return token{}, f
	}
	data, mode, err := readFile(name)
	if err != nil {
		f.Reason = reasonOf(err)
		return token{}, f
	}
	t, ok := parseToken(input.Secret(data))
	if !ok {
		f.Reason, f.Hint = "not a token", "want one line: user@realm!tokenid=secret"
		return token{}, f
	}
	if mode&0o027 != 0 {
		f.Kind, f.Reason, f.Hint = proxmox.TokenExposed, fmt.Sprintf("mode %04o lets others read it", mode), "chmod 0600 "+input.ShellWord(name)
		return t, f
	}
	return t, nil
}

// parseToken accepts a token with or without the "PVEAPIToken=" of the HTTP header.
func parseToken(text string) (token, bool) {
	m := tokenForm.FindStringSubmatch(strings.TrimPrefix(strings.TrimSpace(text), "PVEAPIToken="))
	if m == nil {
		return token{}, false
	}
	return token{id: m[1], secret: m[2]}, true
}

// readFile reads a small regular file. It rejects a FIFO, because reading one might never return.
func readFile(name string) (data []byte, mode fs.FileMode, err error) {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, 0, err
	case !info.Mode().IsRegular():
		return nil, 0, errors.New("not a regular file")
	}
	data, err = io.ReadAll(io.LimitReader(f, 1<<20))
	return data, info.Mode().Perm(), err
}

// reasonOf returns the text of an error without the file's name, which the caller adds.
func reasonOf(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err.Error()
	}
	return err.Error()
}
