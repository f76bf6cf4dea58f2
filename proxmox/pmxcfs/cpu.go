package pmxcfs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file follows get_cpu_options in PVE/QemuServer/CPUConfig.pm. Flags are spelled as in /proc/cpuinfo.

const (
	level2 = "popcnt pni sse4_1 sse4_2 ssse3"
	level3 = level2 + " aes avx avx2 bmi1 bmi2 f16c fma abm movbe xsave"
	level4 = level3 + " avx512f avx512bw avx512cd avx512dq avx512vl"

	defaultCPU = "kvm64"
)

// genericCPUs has the flags that the types of no maker add.
var genericCPUs = map[string]string{
	defaultCPU: "", "kvm32": "", "qemu64": "", "qemu32": "",
	"x86-64-v2": level2, "x86-64-v2-AES": level2 + " aes", "x86-64-v3": level3, "x86-64-v4": level4,
}

// listedFlags are those that the kernel lists under QEMU's name. Others, such as spec-ctrl, it may have without listing them.
var listedFlags = strings.Fields(level4 + " pcid pdpe1gb md_clear")

// cpuTypes resolves the `cpu` lines of VMs.
type cpuTypes struct {
	custom   []section // of virtual-guest/cpu-models.conf
	resolved map[string]placement.CPU
}

// resolve returns the processor of a line such as "x86-64-v3,flags=+pcid;-aes".
func (t *cpuTypes) resolve(line string) placement.CPU {
	if cpu, known := t.resolved[line]; known {
		return cpu
	}

	options := properties(line, "cputype")
	cpu := placement.CPU{Type: cmp.Or(options["cputype"], defaultCPU), Base: placement.NamedCPU}

	model, changes := cpu.Type, options["flags"]
	if i := slices.IndexFunc(t.custom, func(s section) bool { return "custom-"+s.ID == model }); i >= 0 {
		model, changes = cmp.Or(t.custom[i].Keys["reported-model"], defaultCPU), t.custom[i].Keys["flags"]+";"+changes
	}

	if flags, generic := genericCPUs[model]; generic {
		cpu.Base, cpu.Flags = placement.GenericCPU, strings.Fields(flags)
	}
	changeFlags(&cpu, changes)

	if model == "host" || model == "max" {
		cpu.Base, cpu.Flags = placement.HostCPU, nil
	}

	t.resolved[line] = cpu

	return cpu
}

// changeFlags applies changes such as "+pcid;-aes". Of a flag that the kernel does not list, it is only known that the
// VM's present node has it.
func changeFlags(cpu *placement.CPU, changes string) {
	spelling := strings.NewReplacer("-", "_", ".", "_")

	for _, change := range strings.FieldsFunc(changes, func(r rune) bool { return r == ';' }) {
		flag := spelling.Replace(change[1:])
		cpu.Flags = slices.DeleteFunc(cpu.Flags, func(f string) bool { return f == flag })

		switch {
		case change[0] != '+':
		case slices.Contains(listedFlags, flag):
			cpu.Flags = append(cpu.Flags, flag)
		default:
			cpu.Base = placement.NamedCPU
		}
	}

	slices.Sort(cpu.Flags)
}
