// Package config reads the configuration of quorumwatch. Flags have precedence over environment variables, these over the file, and the
// file over the defaults, key by key.
//
// The file is /etc/quorumwatch/quorumwatch.yaml, or the one that --config or QUORUMWATCH_CONFIG names. The default file is optional: the
// defaults fit a node with Corosync. The variable of a key is its path in capitals with _ between the parts, so probe.full_size is
// QUORUMWATCH_PROBE_FULL_SIZE; an empty variable counts as unset. The flag is the path with dashes: --probe-full-size. In variables and
// flags, lists are separated by commas, and lists of objects are YAML.
//
// On Proxmox VE, the file SharedPath has some keys for the whole cluster, and lies between the node's file and the defaults. /etc/pve hangs or
// vanishes when the cluster is in trouble, which is when the receivers are needed. So only ReadShared and SharedFollower read that file and the
// secrets and templates that it names, and Local.With takes their last good content. The agent keeps a copy of it in state_dir, for its next
// start and for the commands.
//
// Unknown keys and variables, numbers without a unit, values out of range and duplicate keys are errors. Each names its place (file and line,
// variable or flag) and a remedy where there is one. All errors are reported at once.
//
// The table of keys defines the structure of the file, defaults, ranges, flags, variables, the annotated example (WriteExample) and "quorumwatch config
// show" (Config.Settings). All values stay text until every one of them is checked. Config, which the rest of the program gets, has them in their own types.
package config
