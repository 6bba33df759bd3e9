import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { GUEST_IN_CLUSTER, marker, NO_QUORUM } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, type Row } from '../scenario.ts';
import { openTestNode } from '../test-node.ts';
import type { NodeWorld } from '../world.ts';

/** The real program, over files as Proxmox VE 9.2 leaves them when the worker of a create or clone is killed. */
let node: NodeWorld;

const CONFIG = 'nodes/ovh1/qemu-server/150.conf';
const WRITTEN = 1_795_000_000;
const BOT = 'bascule@pve!operate';
const BARE_CLONE = '# qmclone temporary file\nlock: clone\n';
const LATE_CLONE = '#bascule%3Arun-1\nide2: tank:vm-150-cloudinit,media=cdrom\nlock: clone\nprotection: 1\n';

/** It stands in for qm and pvesh. The file `disks` lists the storage. */
const TOOL = `#!/bin/sh
cd "$(dirname "$0")/.."
[ "$1" = get ] && exec sed 's/.*/{"volid":"&"},/; 1s/^.*/[/; $s/.*/{}]/' disks
echo "$*" >> changes
[ "$1" = delete ] && [ ! -e busy ] && sed -i "/\${2##*/}/d" disks
[ "$1" = destroy ] && sed -i /cloudinit/d disks && rm ${CONFIG}
exit 0
`;

beforeEach(() => {
  node = openTestNode({ programs: {}, orphanWait: 0 });
  for (const folder of ['nodes/ovh1/qemu-server', 'tools', 'vmpids'])
    mkdirSync(join(node.folder, folder), { recursive: true });
  for (const name of ['tools/qm', 'tools/pvesh']) {
    node.write(name, TOOL);
    chmodSync(join(node.folder, name), 0o755);
  }
  node.write('disks', 'first\ntank:vm-150-cloudinit\ntank:vm-150-disk-0\ntank:vm-1500-disk-0\nlast\n');
  node.write('changes', '');
});

const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');

interface Task {
  readonly what: string;
  readonly user?: string;
  /** These two are seconds from when the config was written. */
  readonly start?: number;
  readonly end?: number;
  readonly status?: string;
  readonly process?: readonly [pid: number, start: number];
  readonly log?: string;
}

function leaveBehind(config: string, ...tasks: readonly Task[]): void {
  node.write(CONFIG, config);
  utimesSync(join(node.folder, CONFIG), WRITTEN, WRITTEN);
  const lines = tasks.map((task) => {
    const { what, user = BOT, start = 0, end = 20, status = 'unexpected status', log = '' } = task;
    const [pid, pstart] = task.process ?? [0xffffff, 1];
    const upid = `UPID:ovh1:${hex(pid)}:${hex(pstart)}:${hex(WRITTEN + start)}:${what}:${user}:`;
    const folder = `tasks/${hex(WRITTEN + start).at(-1)}`;
    mkdirSync(join(node.folder, folder), { recursive: true });
    node.write(`${folder}/${upid}`, log);
    return task.process ? `${upid} 0\n` : `${upid} 1 ${hex(WRITTEN + end)} ${status}\n`;
  });
  node.write('tasks/active', lines.join(''));
}

const discard = async (mode = 'run', vmid = 150) =>
  (await node.ask('vm.discard', { vmid, marker: 'bascule:run-1', storage: 'tank' }, mode)).answer;

const create = { what: 'qmcreate:150' };
const clone = { what: 'qmclone:9000' };

test('a killed clone goes with the disk that its config does not name yet, although it is protected', async () => {
  const ofAnotherVm = { ...clone, user: 'root@pam', log: 'creating a clone of VM 9000 with ID 151\n' };
  leaveBehind(LATE_CLONE, clone, ofAnotherVm, { ...clone, user: 'olga@pve', start: -90, end: -60 });
  expect((await discard('probe')).result.state).toBe('absent');
  expect((await discard('dry-run')).result.would).toHaveLength(3);
  expect((await discard()).result.changed).toBe(true);
  expect(node.read('changes').trim().split('\n')).toEqual([
    'delete /nodes/ovh1/storage/tank/content/tank:vm-150-disk-0',
    'set 150 --skiplock 1 --protection 0',
    'destroy 150 --skiplock 1 --purge 1',
  ]);
  expect((await discard('probe')).result.state).toBe('already');
  expect((await discard()).result.changed).toBe(false);
});

test('a killed create is found in the archive of tasks, and a disk that stays is reported', async () => {
  leaveBehind('lock: create\n', { ...create, start: 1 });
  node.write('tasks/index', node.read('tasks/active').replace(': 1 ', ': '));
  node.write('tasks/active', '');
  node.write('busy', '');
  expect((await discard()).error.why).toBe('these are there without the VM: tank:vm-150-disk-0');
  expect(existsSync(join(node.folder, CONFIG))).toBe(false);
});

test.each([
  ['create', create],
  ['clone', clone],
])('a killed %s goes although Proxmox VE 9.3 has given it an identity', async (lock, task) => {
  leaveBehind(`lock: ${lock}\nmeta: rtime=1795000000,uid=abcdefghijklmnopqrst\n`, task);
  expect((await discard()).result.changed).toBe(true);
});

const NOT_OURS: readonly (readonly [string, string, readonly Task[], string])[] = [
  ['a restore over a VM of the bot', '#bascule%3Arun-1\nname: a\nlock: create\n', [create], 'settings beside the lock'],
  ['a restore under a free number', 'lock: create\n', [{ what: 'qmrestore:150' }], 'qmrestore by bascule@pve'],
  ['the create of somebody else', 'lock: create\n', [{ ...create, user: 'olga@pve!x' }], 'qmcreate by olga@pve!x'],
  ['a user with a like name', 'lock: create\n', [{ ...create, user: 'bascule@pve2!x' }], 'by bascule@pve2!x'],
  ['a lock that is newer than our task', 'lock: create\n', [{ ...create, start: -90, end: -60 }], 'no task'],
  ['a lock that is older than our task', BARE_CLONE, [{ ...clone, start: 5 }], 'no task'],
  ['a clone that ended well', LATE_CLONE, [{ ...clone, status: 'OK' }], 'no task'],
  ['one of two clones on 8.4', BARE_CLONE, [clone, { ...clone, user: 'root@pam' }], 'qmclone by root@pam'],
  ['a clone of another run', LATE_CLONE.replace('run-1', 'run-12'), [clone], 'does not carry'],
  ['a VM with snapshots', `${LATE_CLONE}[before]\n`, [clone], 'snapshots'],
  ['a backup', 'lock: backup\n', [create], 'its lock is backup'],
];

test.each(NOT_OURS)('vm.discard leaves %s alone', async (_, config, tasks, why) => {
  leaveBehind(config, ...tasks);
  expect((await discard()).error).toMatchObject({ kind: 'forbidden', why: expect.stringContaining(why) });
  expect(node.read('changes')).toBe('');
});

test('nothing is removed outside vmids, without a lock, or while the task or its copy runs', async () => {
  expect((await discard('run', 250)).error.why).toContain('does not allow guest 250');
  leaveBehind('#bascule%3Arun-1\nname: a\n', create);
  expect((await discard()).result.changed).toBe(false);

  const ownStart = Number(readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ')[19]);
  leaveBehind(BARE_CLONE, { ...clone, process: [process.pid, ownStart] });
  expect((await discard()).error.why).toContain('still running');

  copyFileSync('/bin/cat', join(node.folder, 'qemu-img'));
  const copy = spawn(join(node.folder, 'qemu-img'), { detached: true });
  onTestFinished(() => void copy.kill());
  await once(copy, 'spawn');
  leaveBehind(BARE_CLONE, { ...clone, process: [Number(copy.pid), 1] });
  expect((await discard()).error.why).toBe('qemu-img still writes its disk');
  expect(node.read('changes')).toBe('');
});

test('nothing is removed while another guest uses a disk with that number, be it only in a snapshot', async () => {
  leaveBehind(BARE_CLONE, clone);
  node.write('nodes/ovh1/qemu-server/250.conf', 'name: a\n[before]\nscsi1: tank:vm-150-disk-0,size=8G\n');
  expect((await discard()).error.why).toBe('tank:vm-150-disk-0 has its number, and guest 250 uses it');
  expect(node.read('changes')).toBe('');
  node.write('nodes/ovh1/qemu-server/250.conf', 'scsi1: tank:vm-150-disk-01\nscsi2: big-tank:vm-150-disk-0\n');
  expect((await discard()).result.changed).toBe(true);
});

test('a rehearsal finds the disks that an earlier guest has left under the free number', async () => {
  expect((await discard('dry-run')).error.why).toContain('tank:vm-150-cloudinit, tank:vm-150-disk-0');
  expect(node.read('changes')).toBe('');
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);

  /** A create of the bot that was killed after it had written its lock. No process has that id. */
  const KILLED_CREATE: Given = {
    'nodes/ovh1/qemu-server/150.conf': 'lock: create\n',
    'tasks/active': 'UPID:ovh1:0FFFFFFF:00000001:00000001:qmcreate:150:bascule@pve!operate: 0\n',
  };
  const DISCARD: Call = ['vm.discard', { vmid: 150, marker, storage: 'tank' }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a VM that qm keeps is not reported as removed', { ...KILLED_CREATE, 'tools/pvesh': 'echo []', 'tools/qm': NO_QUORUM }, DISCARD, 'refused: qm said: no quorum'],
    ['no VM is removed that has been started', { ...KILLED_CREATE, 'tools/pvesh': 'echo []', 'vmpids/150.pid': '4711\n' }, DISCARD, 'forbidden: has been started'],
    ['no VM is removed while its disks are unknown', { ...KILLED_CREATE, 'tools/pvesh': 'echo {}' }, DISCARD, 'unavailable: printed no list of disks'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
