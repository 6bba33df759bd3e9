#!/bin/sh
# A recipe of the demo's site. Yours are named in the config, under scripts.
set -eu
before=$(du -sm /var/log | cut -f1)
echo "Deleting compressed logs that are older than $1 days"
find /var/log -name '*.gz' -mtime "+$1" -delete
echo "Freed $((before - $(du -sm /var/log | cut -f1))) MiB"
