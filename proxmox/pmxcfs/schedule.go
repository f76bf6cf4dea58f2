package pmxcfs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// ReadSchedule reads the jobs below the root directory of a node. Any of their files may be missing.
func ReadSchedule(root fs.FS) (s proxmox.Schedule, err error) {
	read := func(name string) string {
		text, failure := fs.ReadFile(root, name)
		if !errors.Is(failure, fs.ErrNotExist) {
			err = cmp.Or(err, failure)
		}
		return string(text)
	}

	defaults, ok := parseSettings(read(vzdumpConf))
	if !ok {
		err = errors.New("/etc/vzdump.conf has a carriage return within a line")
	}
	s.BackupLimit = limitOf(defaults["bwlimit"], 1)

	// A key of the job replaces that of vzdump.conf, even if it is 0 (PVE/VZDump.pm new).
	for _, job := range slices.Concat(parseSections(read(pveDir+"/jobs.cfg")), parseBackupCron(read(pveDir+"/vzdump.cron"))) {
		if job.Kind != "vzdump" || !isOn(cmp.Or(job.Keys["enabled"], "1")) || job.Keys["dumpdir"] != "" {
			continue
		}

		backup := proxmox.ScheduledJob{
			Load: proxmox.Backup, ID: job.ID, Storage: cmp.Or(job.Keys["storage"], defaults["storage"], "local"),
			Limit: limitOf(cmp.Or(job.Keys["bwlimit"], defaults["bwlimit"]), 1), Own: job.Keys["bwlimit"] != "",
			Node: job.Keys["node"],
		}
		if text := job.Keys["fleecing"]; text != "" {
			backup.Fleecing = proxmox.TriOf(fleecingIsOn(text))
		}
		backup.Listed, backup.Guests = selection(root, job)
		s.Jobs = append(s.Jobs, backup)
	}

	for _, job := range parseSections(read(pveDir + "/replication.cfg")) {
		if r := parseReplica(job); !r.Disabled && !r.Removed {
			s.Jobs = append(s.Jobs, proxmox.ScheduledJob{Load: proxmox.Replication, ID: job.ID, Limit: r.Rate, Own: r.Rate > 0})
		}
	}

	return s, err
}

// vzdumpConf has the defaults for the backups of one node.
const vzdumpConf = "etc/vzdump.conf"

// readBackupDefaults returns nil if the node's vzdump.conf exists, but cannot be read.
func readBackupDefaults(host fs.FS) *placement.BackupDefaults {
	text, err := fs.ReadFile(host, vzdumpConf)
	settings, ok := parseSettings(string(text))
	if !ok || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return &placement.BackupDefaults{Limit: limitOf(settings["bwlimit"], 1), Fleecing: fleecingIsOn(settings["fleecing"])}
}

// fleecingIsOn parses a value such as "enabled=1,storage=local-lvm".
func fleecingIsOn(text string) bool { return isOn(properties(text, "enabled")["enabled"]) }

// selection returns the guests of a backup job, as ScheduledJob has them. A pool that cannot be read may have any guest.
func selection(root fs.FS, job section) (listed bool, guests []int) {
	list := job.Keys["exclude"]

	switch {
	case job.Keys["pool"] != "":
		// user.cfg has lines such as "pool:name:comment:100,101:storages:" (PVE/AccessControl.pm parse_user_config).
		for line := range strings.Lines(textOf(root, pveDir+"/user.cfg")) {
			if fields := strings.Split(line, ":"); len(fields) > 3 && fields[0] == "pool" && fields[1] == job.Keys["pool"] {
				listed, list = true, fields[3]
			}
		}
	case job.Keys["vmid"] != "":
		listed, list = true, job.Keys["vmid"]
	}

	for _, number := range splitList(list) {
		guests = append(guests, int(wholeNumber(number, 31)))
	}

	return listed, guests
}

// limitOf parses a rate whose unit has some KiB/s. It returns 0 if the text is no limit.
func limitOf(text string, unit float64) int64 {
	n, _ := strconv.ParseFloat(text, 64)

	return rateOf(n * unit)
}

// parseBackupCron returns the enabled jobs of versions before 7.1 as jobs.cfg would have them. They are lines such as
// "0 21 * * 6 root vzdump --all 1 --storage pbs" (PVE/VZDump/Common.pm).
func parseBackupCron(text string) (jobs []section) {
	const command = 6 // It follows the times and the user.

	number := 0
	for line := range strings.Lines(text) {
		number++

		words := strings.Fields(line)
		if len(words) <= command || strings.HasPrefix(line, "#") || words[command] != "vzdump" && !strings.HasSuffix(words[command], "/vzdump") {
			continue
		}

		job := section{Kind: "vzdump", ID: fmt.Sprint("vzdump.cron:", number), Keys: map[string]string{}}
		for k, word := range words[:len(words)-1] {
			if key, option := strings.CutPrefix(word, "--"); option {
				job.Keys[key] = words[k+1]
			}
		}
		if operands := words[command+1:]; len(operands) > 0 { // The numbers of the guests come before the options.
			end := slices.IndexFunc(append(operands, "--"), func(word string) bool { return strings.HasPrefix(word, "--") })
			job.Keys["vmid"] = strings.Join(operands[:end], ",")
		}
		jobs = append(jobs, job)
	}

	return jobs
}
