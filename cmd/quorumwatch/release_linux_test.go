package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// scratch is a folder in which a test runs gpg and apt, without the configuration of this machine.
type scratch struct {
	*testing.T
	dir string
}

func newScratch(t *testing.T) scratch {
	// The folder has the socket of gpg-agent, whose path must be short.
	dir, err := os.MkdirTemp("", "release")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return scratch{t, dir}
}

func (s scratch) try(script string) (string, error) {
	sign, _ := filepath.Abs("../../.ci/sign")

	cmd := exec.CommandContext(s.Context(), "bash", "-ec", script)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "APT_CONFIG=" + s.dir + "/apt.conf", "SIGN=" + sign}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s scratch) run(script string) string {
	s.Helper()
	out, err := s.try(script)
	if err != nil {
		s.Fatalf("%s\n%v: %s", script, err, out)
	}
	return out
}

// refuses checks that a script fails, with a reason that matches a pattern.
func (s scratch) refuses(script, reason string) {
	s.Helper()
	if out, err := s.try(script); err == nil || !regexp.MustCompile(reason).MatchString(out) {
		s.Errorf("want a failure with %q, got %v:\n%s", reason, err, out)
	}
}

// upgradeBlock returns the block of commands in docs/upgrade.md that contains a text.
func upgradeBlock(t *testing.T, text string) string {
	page, err := os.ReadFile("../../docs/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	t.Fatalf("docs/upgrade.md has no commands with %q", text)
	return ""
}

// makeKeysAndPackage writes a key with a passphrase, another one without, and a package.
const makeKeysAndPackage = `
trap 'gpgconf --kill gpg-agent' EXIT
gpg() { command gpg --batch --quiet --pinentry-mode loopback "$@"; }
gpg --passphrase 'two words' --quick-generate-key ours@example.org ed25519 sign
gpg --passphrase 'two words' --armor --export-secret-keys ours@example.org > ours.key
gpg --armor --export ours@example.org > public.key
gpg --passphrase '' --quick-generate-key other@example.org ed25519 sign
gpg --armor --export-secret-keys other@example.org > other.key
mkdir -p package/DEBIAN signed
chmod 755 package/DEBIAN
printf 'Package: quorumwatch\nVersion: 1.0\nArchitecture: all\nMaintainer: a <a@example.org>\nDescription: a test\n' > package/DEBIAN/control
dpkg-deb --root-owner-group --build package signed/quorumwatch_1.0_all.deb
SIGNING_KEY=ours.key SIGNING_PASSPHRASE='two words' $SIGN signed
`

// ownApt makes apt use only the scratch folder, and download instead of install.
const ownApt = `
mkdir -p keyrings etc/apt/{apt.conf.d,preferences.d,sources.list.d} var/lib/apt/lists/partial var/cache/apt/archives/partial
touch status
echo "Dir \"$PWD/\";" > apt.conf
apt() { apt-get -o Dir="$PWD/" -o Dir::State::status="$PWD/status" -o APT::Sandbox::User="$(id -un)" --download-only -y "$@"; }
`

// TestSignedRelease signs a folder as make release does, and follows docs/upgrade.md with the real apt.
func TestSignedRelease(t *testing.T) {
	for _, program := range []string{"gpg", "gpgv", "apt-get", "apt-ftparchive", "dpkg-deb", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("it needs %s", program)
		}
	}
	install, verify := upgradeBlock(t, "signed-by="), upgradeBlock(t, "gpgv")

	made := newScratch(t)
	made.run(makeKeysAndPackage)

	// serve publishes a copy of the signed folder after a change. It returns the documented commands for that copy.
	serve := func(t *testing.T, change string) (s scratch, installIt, verifyIt string) {
		s = newScratch(t)
		s.run("cp -r " + made.dir + "/{signed,*.key} . && cd signed\n" + change)

		server := httptest.NewServer(http.FileServer(http.Dir(s.dir + "/signed")))
		t.Cleanup(server.Close)

		here := strings.NewReplacer(
			"https://github.com/quorumwatch/quorumwatch/releases/latest/download", server.URL,
			"/usr/share/keyrings/", s.dir+"/keyrings/",
			"/etc/apt/", s.dir+"/etc/apt/",
		)
		installIt = here.Replace(install)
		if regexp.MustCompile(`https:|[ =>]/(etc|usr|var)/`).MatchString(installIt) {
			t.Fatalf("the commands would leave the test's folder:\n%s", installIt)
		}
		return s, ownApt + installIt, "cd signed\n" + here.Replace(verify)
	}

	t.Run("signed", func(t *testing.T) {
		s, install, verify := serve(t, "")
		if out := s.run(install); regexp.MustCompile(`(?m)^[WE]:`).MatchString(out) {
			t.Errorf("apt warns:\n%s", out)
		}
		s.run("cmp {signed,var/cache/apt/archives}/quorumwatch_1.0_all.deb")
		s.run(verify)

		if out := s.run("gpg --batch --list-packets signed/quorumwatch.gpg"); strings.Contains(out, "secret") {
			t.Errorf("the published key is not only the public one:\n%s", out)
		}
	})

	const flip = "printf X | dd of=quorumwatch_1.0_all.deb bs=1 seek=200 conv=notrunc\n"
	for _, test := range []struct {
		name, change, reason string
		checksumsFail        bool
	}{
		{"changed package", flip, "Hash Sum mismatch", true},
		{"changed package and list", flip + "apt-ftparchive packages . > Packages; sha256sum *.deb > SHA256SUMS", "Hash Sum mismatch", true},
		{"changed release file", "sed -i 's/^Date:/Label: x\\n&/' InRelease Release", "is not signed", false},
		{"no signature", "rm InRelease Release.gpg SHA256SUMS.asc", "is not signed", true},
		{"another key", "cp quorumwatch.gpg ..; SIGNING_KEY=../other.key $SIGN .; cp ../quorumwatch.gpg .", "is not signed", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, install, verify := serve(t, test.change)
			s.refuses(install, test.reason)
			if test.checksumsFail {
				s.refuses(verify, "FAILED|BAD signature|No public key|can't open")
			}
		})
	}

	t.Run("no key", func(t *testing.T) {
		s, _, _ := serve(t, "")
		if out := s.run("$SIGN signed; ls signed"); !regexp.MustCompile(`^NOT SIGNED: .*\nSHA256SUMS\nquorumwatch_1.0_all.deb\n$`).MatchString(out) {
			t.Error(out)
		}
	})

	t.Run("unusable key", func(t *testing.T) {
		s, _, _ := serve(t, "cat ../ours.key ../other.key > ../two.key")
		for key, reason := range map[string]string{
			"ours.key": "SIGNING_PASSPHRASE", "public.key": "exactly one secret key", "two.key": "exactly one secret key", "missing.key": "not a readable",
		} {
			s.refuses("SIGNING_KEY="+key+" $SIGN signed", reason)
			if files := s.run("ls signed"); files != "quorumwatch_1.0_all.deb\n" {
				t.Errorf("%s leaves %s", key, files)
			}
		}
	})
}
