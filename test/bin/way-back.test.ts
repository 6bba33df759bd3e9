import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { openTempFolder } from '../support/temp-folder.ts';

/** Only the script is real. The file `store` holds the format of the store, and `running` the version of the bot. */

const BASCULE = `version=$(cat "$(dirname "$1")/version")
shift
echo "$version $*" >> "$R/calls"
[ ! -e "$R/kill-$version-$1" ] || { rm "$R/kill-$version-$1"; kill -9 0; }
[ ! -e "$R/fail-$version-$1" ] || { echo "$version refuses"; exit 1; }
start() { [ -e "$R/store" ] && echo "$version" > "$R/running"; }
case "$1 $2" in
  '--version '*) echo 'the same number' ;;
  'upgrade build') echo "$version" ;;
  '--help '*) echo upgrade ;;
  'upgrade format') cat "$R/format-$version" ;;
  'upgrade store-format') cat "$R/store" ;;
  'upgrade begun-runs') [ ! -e "$R/runs" ] || cat "$R/runs" ;;
  'upgrade set-aside') mv "$R/store" "$R/aside" ;;
  'upgrade bring-back') [ -e "$R/store" ] || mv "$R/aside" "$R/store" ;;
  'restore '*) cp "$R/format-$version" "$R/store" ;;
  'upgrade restart' | 'init --service') rm -f "$R/running"; [ ! -e "$R/broken-$version" ] && start ;;
esac`;

const PROGRAMS = {
  node: BASCULE,
  id: 'echo 0',
  df: 'echo "/dev/sda1 90000 0 $(cat "$R/free") 1% /"',
  npm: `case $1 in
    prefix) echo "$R/usr" ;;
    install) mkdir -p "$5/lib/node_modules" && cp -r "$R/clone" "$5/lib/node_modules/bascule" ;;
  esac`,
  systemctl: 'case $1 in stop) rm -f "$R/running" ;; show) [ ! -e "$R/running" ] || echo ActiveState=active ;; esac',
};

const BACKUP = 'var/backups/bascule/before-upgrade-1.gz';

/** The version `new` runs on a store of format 9, after an upgrade from `earlier`. */
function upgradedFrom(format: number) {
  const { folder, at, put, read } = openTempFolder();
  for (const [name, script] of Object.entries(PROGRAMS))
    put(`bin/${name}`, `#!/bin/sh\nR='${folder}'\n${script}\n`, 0o755);
  for (const [place, version] of Object.entries({ clone: 'new', 'usr/lib/node_modules/bascule': 'earlier' })) {
    put(`${place}/bin/version`, version);
    put(`${place}/bin/bascule.cjs`, '#!/bin/sh\nexec node "$(readlink -f "$0")" "$@"\n', 0o755);
  }
  cpSync(join(import.meta.dirname, '../../bin/upgrade'), at('clone/bin/upgrade'));
  const files = { 'format-earlier': `${format}`, 'format-new': '9', store: '9', free: '90000', [BACKUP]: '' };
  for (const [name, text] of Object.entries({ ...files, 'etc/systemd/system/bascule.service': '' })) put(name, text);
  const writeBackup = (rest: string) =>
    writeFileSync(at(BACKUP), gzipSync(`{"bascule":"store","schema":${format}}\n${rest}`));
  writeBackup('{"table":"audit"}\n{"rows":1}\n');
  function type(...words: string[]): string {
    put('calls', '');
    const env = { BASCULE_ROOT: folder, HOME: folder, PATH: `${at('bin')}:${process.env['PATH']}` };
    // In a process group of its own, a stand-in can kill the script and nothing else.
    const { stdout, stderr } = spawnSync('setsid', ['--wait', at('clone/bin/upgrade'), ...words], {
      env,
      encoding: 'utf8',
    });
    return `${stdout}${stderr}`;
  }
  const state = () =>
    ['running', 'store'].map((name) => (existsSync(at(name)) ? read(name).trim() : 'none')).join(' on ');
  const upgraded = type('--yes');
  return { at, put, read, type, state, upgraded, writeBackup, restore: () => type('--back', '--restore', at(BACKUP)) };
}
type Machine = ReturnType<typeof upgradedFrom>;

test('the earlier version is kept although its number and its format are the same, also after a repeated upgrade', () => {
  const { type, state, upgraded } = upgradedFrom(9);
  expect(upgraded).toMatch(/is kept until the next upgrade. To go back:\n +sudo \S+upgrade --back\n/);
  type('--yes');
  type('--back');
  expect(state()).toBe('earlier on 9');
});

// biome-ignore format: this is a table
test.each<[string, (machine: Machine) => void, string]>([
  ['the earlier version refuses the config', ({ put }) => put('fail-earlier-upgrade', ''), 'earlier refuses'],
  ['the backup lacks its end', ({ writeBackup }) => writeBackup('{"table":"audit"}\n'), 'cannot read'],
  ['the disk has no room for a second store', ({ put }) => put('free', '10'), 'has 10 MB free'],
])('the bot is not stopped if %s', (_name, spoil, says) => {
  const machine = upgradedFrom(8);
  spoil(machine);
  expect(machine.restore()).toContain(says);
  expect(machine.read('calls')).not.toMatch(/set-aside|restart/);
  expect(machine.state()).toBe('new on 9');
});

test('after a restore that fails, the bot runs on its store again', () => {
  const { put, restore, state } = upgradedFrom(8);
  put('fail-earlier-restore', '');
  expect(restore()).toContain('The way back has FAILED');
  expect(state()).toBe('new on 9');
});

test.each([
  ['the line that it prints', 'earlier on 8'],
  ['an upgrade', 'new on 9'],
])('after a kill in the restore, the plain line starts nothing and says so, and %s ends that', (how, after) => {
  const { put, restore, state, type } = upgradedFrom(8);
  put('kill-earlier-restore', '');
  restore();
  expect(state()).toBe('none on none');
  const [, line = ''] = /NO BOT RUNS now.*?upgrade (--back.*?)\n/s.exec(type('--back')) ?? [];
  expect(state()).toBe('none on 9');
  type(...(how === 'an upgrade' ? ['--yes'] : line.split(' ')));
  expect(state()).toBe(after);
});

/** An image is a file that holds its version. The files of Compose decide which one `run` takes. */
const DOCKER = `case "$*" in
  'compose ps'*) echo c0ffee ;;
  'inspect --format {{.Config.Image}}'*) echo service ;;
  'inspect '*) echo something ;;
  'tag '*) cp "$R/images/$2/version" "$R/images/$3/version" 2>/dev/null || cp -r "$R/images/$2" "$R/images/$3" ;;
  'image inspect'*) [ -e "$R/images/$3" ] ;;
  'image rm'*) rm -r "$R/images/$3" ;;
  'run '*) image=$5; shift 5; node "$R/images/$image/main" "$@" ;;
  'compose run'*)
    case \${COMPOSE_FILE:-} in *,*/bin/compose.earlier.yaml) image=$BASCULE_EARLIER_IMAGE ;; *) image=service ;; esac
    shift 5; node "$R/images/$image/main" "$@" ;;
  'compose stop'*) rm -f "$R/running" ;;
  'compose up'*) node "$R/images/service/main" init --service ;;
esac`;

test('under Compose, a kill in the restore leaves the service with the version that refuses an empty store', () => {
  const { at, put, read, state, type } = upgradedFrom(8);
  put('bin/docker', `#!/bin/sh\nR='${at('')}'\n${DOCKER}\n`, 0o755);
  put('clone/data/bascule.yaml', '');
  put('images/service/version', 'new');
  put('images/bascule-before-migration/version', 'earlier');
  cpSync(join(import.meta.dirname, '../../bin/bascule-compose'), at('clone/bin/bascule-compose'));
  cpSync(at(BACKUP), at('clone/data/before-upgrade-1.gz'));
  const restore = () => type('--back', '--restore', at('clone/data/before-upgrade-1.gz'));

  put('kill-earlier-restore', '');
  restore();
  expect([state(), read('images/service/version')]).toEqual(['none on none', 'new']);
  restore();
  expect(state()).toBe('earlier on 8');
});

test('if the earlier version does not start, it says that no bot runs, and how to start it', () => {
  const { at, put, restore, state, type } = upgradedFrom(8);
  put('broken-earlier', '');
  expect(restore()).toMatch(/NO BOT RUNS now.*start it:\n +sudo \S+upgrade --back\n$/s);
  rmSync(at('broken-earlier'));
  type('--back');
  expect(state()).toBe('earlier on 8');
});

const RUN = '  - Destroy CT 115 matomo on ovh1: run cancel id:2sjvpvxb\n';
const ENDS_WITH_THE_NODES = /\n +sudo bascule setup node --node all\n$/;

test('it does not go back under a run, and once that has ended, its last line is for the nodes', () => {
  const { put, read, state, type } = upgradedFrom(9);
  put('runs', RUN);
  expect(type('--back')).toMatch(/^Nothing was changed.*matomo.*run cancel id:2sjvpvxb.*systemctl stop bascule/s);
  expect(state()).toBe('new on 9');
  put('runs', '');
  expect(type('--back')).toMatch(ENDS_WITH_THE_NODES);
  expect(state()).toBe('earlier on 9');
  // That one would print the advice of doctor.
  expect(read('calls')).not.toContain('init');
});

test.each([
  [9, /resumes these runs.*run cancel id:2sjvpvxb/s],
  [8, /restored store does not know.*matomo on ovh1\n/s],
])('a bot that is down goes back to format %d, and its runs are named', (format, says) => {
  const { at, put, restore, state, type } = upgradedFrom(format);
  put('runs', RUN);
  rmSync(at('running'));
  const said = format === 9 ? type('--back') : restore();
  expect(said).toMatch(says);
  expect(said).toMatch(ENDS_WITH_THE_NODES);
  expect(state()).toBe(`earlier on ${format}`);
});
