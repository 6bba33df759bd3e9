import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The account that the stand-in for `useradd` makes. */
export const SERVICE_ID = 4242;

export const serviceCan = (right: '-r' | '-w', path: string) =>
  spawnSync('test', [right, path], { uid: SERVICE_ID, gid: SERVICE_ID }).status === 0;

/** Only root can give files away, and the bot's account must be able to read this checkout. */
export const CAN_INSTALL_SERVICE =
  process.getuid?.() === 0 && serviceCan('-r', import.meta.dirname) && serviceCan('-r', process.execPath);

/**
 * `systemctl restart` runs the unit's ExecStart as that account, with nothing but the unit's environment. Of the unit's
 * sandbox nothing is imitated: test/system/emulated-node/systemd-unit.test.ts has the real one.
 */
const SYSTEMCTL = `
echo "$*" >> "$R/calls"
alive() { [ -f "$R/pid" ] && ps -o stat= -p "$(cat "$R/pid")" | grep -qv Z; }
stop() { if alive; then kill "$(cat "$R/pid")"; while alive; do sleep 0.05; done; fi; }
case $1 in
  stop) stop ;;
  restart)
    stop
    command=$(sed -n 's/^ExecStart=//p' "$R/etc/systemd/system/bascule.service")
    env -i BASCULE_SERVICE=1 setpriv --reuid ${SERVICE_ID} --regid ${SERVICE_ID} --clear-groups $command > "$R/journal" 2>&1 < /dev/null &
    echo $! > "$R/pid" ;;
  show)
    if alive; then echo ActiveState=active; else echo ActiveState=activating; fi
    echo "InvocationID=$(cat "$R/pid")" ;;
esac`;

const PROGRAMS = {
  systemctl: SYSTEMCTL,
  journalctl: 'cat "$R/journal"',
  useradd: '[ ! -e "$R/useradd-fails" ] || { echo "cannot lock /etc/passwd" >&2; exit 1; }\ntouch "$R/account"',
  id: `[ "$*" != -u ] || exec /usr/bin/id -u\n[ -e "$R/account" ] && echo ${SERVICE_ID}`,
};

/** Makes a folder look like a machine with systemd, and returns the variables with which `bascule` takes it for one. */
export function standInForSystemd(root: string): Record<'BASCULE_ROOT' | 'PATH', string> {
  for (const folder of ['bin', 'run/systemd/system', 'etc/systemd/system', 'var/lib'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const [name, script] of Object.entries(PROGRAMS))
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\nR='${root}'\n${script}\n`, { mode: 0o755 });
  return { BASCULE_ROOT: root, PATH: `${join(root, 'bin')}:${process.env['PATH']}` };
}
