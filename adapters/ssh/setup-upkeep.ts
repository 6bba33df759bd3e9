/** Writes the scripts of `bascule node update` and `bascule node remove`. An admin's own root login runs them. */

import type { WantedAllowances } from '../../src/core/node-program/node-allowances.ts';
import { nodeProgram, nodeProgramSha256, nodeVerbs } from './agent/program.ts';
import {
  BOT_KEYS_FOLDER,
  JUMP_KEYS_FOLDER,
  NODE_CONFIG_PATH,
  NODE_PROGRAM_PATH,
  SSHD_CONFIG_PATH,
  SUDOERS_PATH,
} from './node-paths.ts';
import { hereDocument } from './setup.ts';
import { allowancesCommands } from './setup-allowances.ts';
import { addPrivilegedCommands, addVerbsCommands, addVmsCommands, restrictCommands } from './setup-vms.ts';

const LOCKS = '/run/bascule-node';

/** The shell reads all that is inside the braces before it runs any of it, so a script that is cut off does nothing. */
const rootScript = (purpose: string, body: string): string => `#!/bin/sh
# ${purpose}
{
set -eu
umask 077
[ "$(id -u)" = 0 ] || { echo 'run this as root' >&2; exit 1; }
${body}} </dev/null
`;

/** `bascule node update` replaces only the node program. The node's config lists each action, so new ones stay off. */
export const nodeUpdateScript = (): string =>
  rootScript(
    `Updates ${NODE_PROGRAM_PATH}. What this node allows in ${NODE_CONFIG_PATH} stays as it is.`,
    `program=${NODE_PROGRAM_PATH}
[ -f "$program" ] && [ -f ${NODE_CONFIG_PATH} ] || { echo 'Bascule is not set up on this node. bascule init --ssh does that' >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
${hereDocument('cat > "$work/program"', nodeProgram())}
echo '${nodeProgramSha256()}  '"$work/program" | sha256sum --check --quiet
perl -Tc "$work/program" 2>/dev/null || { echo 'this perl does not take the new program; the old one stays' >&2; exit 1; }

version() { sed -n "s/^our .VERSION *= '\\([0-9.]*\\)';$/\\1/p" "$1" | head -n 1; }
old=$(version "$program")
new=$(version "$work/program")
if cmp -s "$work/program" "$program"; then
  echo "the program is $new already"
elif [ "$(printf '%s\\n' "$old" "$new" | sort -V | tail -n 1)" != "$new" ]; then
  echo "the program is $old, which is newer than $new, and stays. Update the bot first" >&2
  exit 1
else
  install -o root -g root -m 0755 "$work/program" "$program.bascule-new"
  mv -T "$program.bascule-new" "$program"
  echo "the program was \${old:-of an unknown version} and is now $new"
fi

closed=
for verb in ${nodeVerbs().join(' ')}; do
  # guest.adopt includes receive.end.
  if [ "$verb" = receive.end ] && grep -qF '"guest.adopt"' ${NODE_CONFIG_PATH}; then continue; fi
  grep -qF "\\"$verb\\"" ${NODE_CONFIG_PATH} || closed="$closed $verb"
done
[ -z "$closed" ] || echo "still not allowed:$closed. To allow one: bascule setup node --verbs NAME --node NODE"
`,
  );

export const nodeVmsScript = (vms: readonly string[]): string =>
  rootScript(
    `Lets Bascule give SSH access and restore files in these VMs, which makes it root in them. All else stays as it is.`,
    addVmsCommands(vms),
  );

export const nodePrivilegedScript = (vmids: readonly string[]): string =>
  rootScript(
    'Lets Bascule be root in these privileged containers, from where it can become root on this node.',
    addPrivilegedCommands(vmids),
  );

/** The program is updated first, since an older one does not know the limits. */
export const nodeRestrictScript = (scriptHashes: readonly string[]): string =>
  nodeUpdateScript() +
  rootScript(`Adds the limits of a new set-up to ${NODE_CONFIG_PATH}. All else stays.`, restrictCommands(scriptHashes));

export const nodeVerbsScript = (verbs: readonly string[]): string =>
  rootScript(`Adds to the verbs that ${NODE_CONFIG_PATH} allows. All else stays as it is.`, addVerbsCommands(verbs));

export const nodeAllowancesScript = (wanted: WantedAllowances): string =>
  rootScript(
    `Sets the scripts and units that ${NODE_CONFIG_PATH} allows. All else stays as it is.`,
    allowancesCommands(wanted),
  );

/**
 * `bascule node remove` undoes the script of `bascule setup node`. The keys go first and sshd's restrictions last, so
 * that at no moment an account is left that may do more than before.
 */
export const nodeRemovalScript = (): string =>
  rootScript(
    'Removes Bascule from this node. It changes nothing in guests. Run again, it removes what is left.',
    `for lock in ${LOCKS}/*; do
  case $lock in */question-*) continue ;; esac
  [ ! -f "$lock" ] || flock -n "$lock" true || { echo 'the bot is changing something on this node. Try again when its card has the result' >&2; exit 1; }
done
if [ -d /run/systemd/system ] && systemctl list-units --no-legend --state=activating,active,deactivating 'bascule-update-*' | grep -q bascule-update; then
  echo 'the bot is updating the packages of this node. Try again when its card has the result' >&2
  exit 1
fi
changed=0
remove() {
  for path; do
    [ -e "$path" ] || continue
    rm -rf -- "$path"
    echo "removed $path"
    changed=1
  done
}

remove ${BOT_KEYS_FOLDER} ${JUMP_KEYS_FOLDER} ${SUDOERS_PATH}

accounts=
[ ! -f ${SSHD_CONFIG_PATH} ] || accounts=$(sed -n 's/^Match User \\([a-z_][a-z0-9_-]*\\)$/\\1/p' ${SSHD_CONFIG_PATH})
for account in $accounts; do
  home=$(getent passwd "$account" | cut -d: -f6)
  [ -n "$home" ] || continue
  # The set-up makes accounts without a home. Any other was there before, and is somebody else's.
  if [ "$home" != /nonexistent ]; then
    echo "kept the account $account, which Bascule did not make. sshd no longer limits it to one command"
    continue
  fi
  # An open connection would outlive its account. pkill fails if there is none.
  pkill -KILL -u "$account" || true
  userdel --force "$account"
  echo "removed the account $account"
done

remove ${NODE_PROGRAM_PATH} ${NODE_CONFIG_PATH} /var/lib/bascule-node /var/lib/bascule-updates ${LOCKS} ${SSHD_CONFIG_PATH}
if [ "$changed" = 0 ]; then
  echo 'nothing of Bascule is on this node'
elif [ -d /run/systemd/system ]; then
  systemctl try-reload-or-restart ssh
fi
`,
  );
