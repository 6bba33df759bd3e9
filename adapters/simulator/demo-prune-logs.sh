#!/bin/sh
# A recipe of the demo's site: script prune-logs. Yours are named in the config, under scripts.
set -eu
echo "Deleting compressed logs that are older than $1 days"
find /var/log -name '*.gz' -mtime "+$1" -delete
