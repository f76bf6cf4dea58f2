#!/bin/sh
# Migrates the guests of this node, at a rate that Corosync stands: see docs/guide/migrate.md. It needs jq.
# Run it on the source, with the target node or site, and with guests unless all shall move: sh evacuate.sh pve3 100 101
set -eu

field() { printf '%s' "$answer" | jq -r "$1 // empty"; }
ask() { answer=$(quorumwatch preflight migrate "$(hostname -s)" "$@" --json) || [ -n "$answer" ]; }

# The answer has a next step only if a rehearsal cannot fence nodes. The agent remembers the result.
ask "$@"
if [ -n "$(field .next)" ] && [ -z "$(field .bwlimit)" ]; then
    ask "$@" --rehearse
    [ "$(field .verdict)" = no ] || ask "$@"
fi

# A limit is the one condition that the commands meet by themselves.
open=$(field '.checks[] | select(.mark != "ok" and .mark != "note" and .topic != "rehearsal") | .text')
if [ "$(field .verdict)" != yes ] && { [ -n "$open" ] || [ -z "$(field .bwlimit)" ]; }; then
    field '.headline, .reason, .instead' >&2
    printf '%s\n' "$open" >&2
    field '.datacenter_bwlimit | values | "For datacenter.cfg: bwlimit: migration=\(.)"' >&2
    exit 1
fi

commands=$(field '[.commands[]?.command] | join(" && ")')
sh -c "$commands"

# HA takes up a request later, and does not tell if it fails.
for guest in $(field '.moves[]? | select(.managed) | .id + "," + .to'); do
    tries=0
    until ha-manager status | grep -Fq "service ${guest%,*} (${guest#*,}, started)"; do
        ha-manager status | grep -Eq ', (migrate|relocate)\)' || tries=$((tries + 1))
        [ "$tries" -lt 12 ] || { echo "HA has not moved ${guest%,*}; its task log says why" >&2; exit 1; }
        sleep 5
    done
done
