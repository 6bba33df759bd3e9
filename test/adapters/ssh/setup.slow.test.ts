import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeSetup } from '../../../adapters/ssh/setup.ts';
import { MONITORING_VERBS, VERB_NAMES } from '../../../src/core/verbs/index.ts';
import { newKey } from '../../support/fakes/ssh-server.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** What stands in for programs of the node that only root may run, or that would reach this machine's own. */
const PROGRAMS = {
  id: 'echo 0',
  useradd: 'true',
  visudo: 'true',
  install: 'while [ "$1" != -m ]; do [ "$1" = -d ] && exit; shift; done; cp "$3" "$4" && chmod "$2" "$4"',
  stat: 'echo "root $(/usr/bin/stat -c %a "$3")"',
  sshd: '[ "$1" = -t ] || echo "authorizedkeysfile $ROOT/etc/ssh/bascule-keys/%u"',
  systemctl: 'echo "$*" >> "$ROOT/systemctl"',
};

/** The script with a folder as its node: `run` resolves what it asked systemd for, and what it said. */
function node(vms?: string[], from?: string[], verbs = ['ct.users']) {
  const root = openTempFolder().folder;
  const folders = ['bin', 'etc/ssh/bascule-keys', 'etc/ssh/sshd_config.d', 'etc/sudoers.d', 'run/systemd/system'];
  for (const folder of [...folders, 'usr/local/sbin', 'usr/local/lib'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const [name, does] of Object.entries(PROGRAMS))
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
  const { helper, script } = nodeSetup({
    publicKey: newKey().public,
    vmids: ['100-199'],
    vms,
    from,
    verbs,
  });
  const here = script
    .split(helper)
    .map((part) => part.replace(/\/(?=(?:etc|run|usr\/local)\/)/g, `${root}/`))
    .join(helper);
  // This machine's own visudo must not be found.
  const path = process.env['PATH']!.split(':').filter((folder) => !folder.endsWith('/sbin'));
  const env = { ...process.env, PATH: [`${root}/bin`, ...path].join(':'), ROOT: root };
  return {
    file: (name: string) => join(root, name),
    runWithOnlyStandIns: () =>
      spawnSync('/bin/sh', ['-s'], { input: here, env: { PATH: `${root}/bin` }, encoding: 'utf8' }),
    run() {
      writeFileSync(join(root, 'systemctl'), '');
      const { status, stdout, stderr } = spawnSync('/bin/sh', ['-s'], { input: here, env, encoding: 'utf8' });
      expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
      return { asked: readFileSync(join(root, 'systemctl'), 'utf8'), says: stdout.replaceAll(root, '') };
    },
  };
}

test('sshd is reloaded when the set-up changed something, and only then', () => {
  const { file, run } = node();
  expect(run()).toMatchObject({
    asked: 'reload ssh\n',
    says: expect.stringContaining('wrote /etc/ssh/sshd_config.d/'),
  });
  expect(run()).toEqual({ asked: '', says: 'nothing to change\n' });
  appendFileSync(file('etc/ssh/sshd_config.d/50-bascule.conf'), 'PermitTTY yes\n');
  expect(run()).toEqual({ asked: 'reload ssh\n', says: 'wrote /etc/ssh/sshd_config.d/50-bascule.conf\n' });
});

test('where sudo cannot be installed, the set-up stops before it writes anything', () => {
  const { file, runWithOnlyStandIns } = node();
  rmSync(file('bin/visudo'));
  writeFileSync(file('bin/apt-get'), '#!/bin/sh\nexit 100\n', { mode: 0o755 });
  expect(runWithOnlyStandIns()).toMatchObject({ status: 1, stderr: expect.stringContaining('apt-get install sudo') });
  expect(readdirSync(file('usr/local/sbin'))).toEqual([]);
});

test('sudo is installed on a new node, whose lists are empty and whose enterprise repository refuses', () => {
  const { file, run } = node();
  renameSync(file('bin/visudo'), file('packaged-visudo'));
  // Like the real one, it reads its input, which must not be the rest of the script.
  const aptGet = `cat >/dev/null
    case $1 in
      update) touch "$ROOT/lists"; echo "E: 401 Unauthorized" >&2; exit 100 ;;
      install) [ -e "$ROOT/lists" ] || { echo "E: Unable to locate package" >&2; exit 100; }
        cp "$ROOT/packaged-visudo" "$ROOT/bin/visudo" ;;
    esac`;
  writeFileSync(file('bin/apt-get'), `#!/bin/sh\n${aptGet}\n`, { mode: 0o755 });
  expect(run().says).toMatch(/^installing sudo\n.*wrote \/etc\/sudoers.d\/bascule\n/s);
  expect(run().says).toBe('nothing to change\n');
});

test('a first set-up allows only the VMs that are named, in a bascule-node.json that only its owner can change', () => {
  for (const vms of [undefined, ['150-160']]) {
    const { file, run } = node(vms);
    run();
    expect(JSON.parse(readFileSync(file('etc/bascule-node.json'), 'utf8')).vms).toEqual(vms);
    expect(statSync(file('etc/bascule-node.json')).mode & 0o022).toBe(0);
  }
});

test.each([
  ['restrict,command="sh",from="10.0.0.5,!*.lab"', undefined, ',from="10.0.0.5,!*.lab"'],
  ['From="$HOME",pty', undefined, ',From="$HOME"'],
  ['# restrict,from="10.0.0.5"', undefined, ''],
  ['restrict,from="10.0.0.5"', ['0.0.0.0/0', '::/0'], ',from="0.0.0.0/0,::/0"'],
])('a repair of the key line %s, with the addresses %j, leaves the limit %j', (before, from, limit) => {
  const { file, run } = node(undefined, from);
  const keys = file('etc/ssh/bascule-keys/bascule');
  writeFileSync(keys, `${before} ${newKey().public}\n`);
  run();
  expect(/^restrict,command="env [^"]+"(.*) ssh-ed25519 .*\n$/.exec(readFileSync(keys, 'utf8'))?.[1]).toBe(limit);
});

test('the set-up for changes widens a node that allowed only monitoring, once, and says so', () => {
  const { file, run } = node(undefined, undefined, [...VERB_NAMES]);
  writeFileSync(file('etc/bascule-node.json'), JSON.stringify({ v: 1, vmids: [100], verbs: MONITORING_VERBS }));
  expect(run().says).toMatch(/added to verbs in .* guest.adopt /);
  expect(run().says).toBe('nothing to change\n');
});
