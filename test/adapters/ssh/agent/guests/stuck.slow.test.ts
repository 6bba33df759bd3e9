import { chmodSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { nodeVerbs } from '../../../../../adapters/ssh/agent/program.ts';
import { GUEST_IN_CLUSTER, HERE, NO_QUORUM, type, vmid, withOvh2 } from '../guest-in-cluster.ts';
import { type Call, CT_CONFIG, eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';
import { openTestNode } from '../test-node.ts';
import { type NodeWorld, OPEN_CONFIG } from '../world.ts';

/** The real program, over files as Proxmox writes them. */
let node: NodeWorld;

const CONFIG = 'nodes/ovh1/qemu-server/150.conf';
const VM = { vmid: 150, type: 'qemu' };

/** It stands in for qm and pvesh, and only notes what would change. */
const TOOL = `#!/bin/sh
cd "$(dirname "$0")/.."
[ "$1" = get ] && exec cat disks
echo "$*" >> changes
`;

beforeEach(() => {
  node = openTestNode({ programs: {} });
  node.allow({ ...OPEN_CONFIG, vmids: ['100-199'], verbs: nodeVerbs() });
  for (const folder of ['nodes/ovh1/qemu-server', 'nodes/ovh2/qemu-server', 'tools', 'vmpids', 'ha'])
    mkdirSync(join(node.folder, folder), { recursive: true });
  for (const name of ['tools/qm', 'tools/pvesh']) {
    node.write(name, TOOL);
    chmodSync(join(node.folder, name), 0o755);
  }
  node.write('changes', '');
});

const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
const OWN_START = Number(readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')[19]);

/** The test's own process stands for the task's. With another start time, the task is dead. */
function listTask(what: string, started = OWN_START): string {
  const upid = `UPID:ovh1:${hex(process.pid)}:${hex(started)}:6B000000:${what}:root@pam:`;
  node.write('tasks/active', `${upid} 0\n`);
  return upid;
}

async function outcome(verb: string, args: object, mode = 'run') {
  const { answer } = await node.ask(verb, args, mode);
  return answer.error?.kind ?? answer.result.changed;
}

test('a lock is removed only if it is the approved one, and no living task may hold it', async () => {
  const unlock = (lock: string) => outcome('guest.unlock', { ...VM, lock });
  node.write(CONFIG, 'lock: backup\n');
  expect(await unlock('suspended')).toBe('bad-input');
  expect(await unlock('rollback')).toBe('changed');
  for (const task of ['vzdump:', 'qmmove:140-scsi0>150-scsi1']) {
    listTask(task);
    expect(await unlock('backup')).toBe('conflict');
  }
  expect(node.read('changes')).toBe('');
  listTask('vncproxy:150');
  expect(await unlock('backup')).toBe(true);
  listTask('vzdump:150', 1);
  expect(await unlock('backup')).toBe(true);
  expect(node.read('changes')).toBe('unlock 150\nunlock 150\n');
});

test('only a listed, running task of allowed guests is stopped', async () => {
  const stop = (upid: string) => outcome('task.stop', { vmid: 150, upid });
  node.write('nodes/ovh1/qemu-server/900.conf', '');
  for (const task of ['qmstart:900', 'aptupdate:', 'cephdestroyosd:150', 'vzdump:'])
    expect(await stop(listTask(task))).toBe('forbidden');
  const upid = listTask('move_volume:150');
  expect(await stop(upid.replace('move_volume', 'qmstart'))).toBe(false);
  expect(await stop(upid)).toBe(true);
  expect(node.read('changes')).toBe(`delete /nodes/ovh1/tasks/${upid}\n`);
});

test('a config is given away only if a disk is known to be missing, and HA has let go of the guest', async () => {
  const rehome = () => outcome('guest.rehome', { ...VM, to: 'ovh2' });
  const setHaState = (state: string) =>
    node.write('manager_status', JSON.stringify({ service_status: { 'vm:150': { state } } }));
  const nodelist = { ovh1: { id: 1, online: 1 }, ovh2: { id: 2, online: 1 } };
  node.write('members', JSON.stringify({ nodename: 'ovh1', cluster: { quorate: 1 }, nodelist }));
  node.write(CONFIG, 'ide2: local:iso/gone.iso,media=cdrom\nscsi0: local-zfs:vm-150-disk-0,size=8G\n');
  node.write('ha/resources.cfg', 'vm: 150\n\tstate disabled\n');
  setHaState('stopped');
  expect(await rehome()).toBe('unavailable');
  node.write('disks', '[{"volid":"local-zfs:vm-150-disk-0"}]');
  expect(await rehome()).toBe('conflict');
  node.write('disks', '[]');
  setHaState('error');
  expect(await rehome()).toBe('conflict');
  setHaState('stopped');
  expect(await rehome()).toBe(true);
  expect(existsSync(join(node.folder, 'nodes/ovh2/qemu-server/150.conf'))).toBe(true);
  expect(await rehome()).toBe(false);
});

test.each([
  ['DEGRADED', 'conflict'],
  ['SUSPENDED', true],
  ['not imported', true],
])('a stopped guest outside HA is given away only if its pool has failed: %s', async (state, expected) => {
  const kernel = 'machine/proc/spl/kstat/zfs';
  mkdirSync(join(node.folder, kernel, 'rpool'), { recursive: true });
  node.write(`${kernel}/arcstats`, 'hits 4 1\n');
  if (state !== 'not imported') node.write(`${kernel}/rpool/state`, `${state}\n`);
  const nodelist = { ovh1: { id: 1, online: 1 }, ovh2: { id: 2, online: 1 } };
  node.write('members', JSON.stringify({ nodename: 'ovh1', cluster: { quorate: 1 }, nodelist }));
  node.write(CONFIG, 'scsi0: local-zfs:vm-150-disk-0,size=8G\n');
  node.write('disks', '[{"volid":"local-zfs:vm-150-disk-0"}]');
  expect(await outcome('guest.rehome', { ...VM, to: 'ovh2' })).toBe(expected);
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a task of another node is not stopped', {}, ['task.stop', { vmid, upid: 'UPID:ovh2:00001000:00002000:6AFD88C0:vzstart:103:root@pam:' }], 'forbidden: it is a task of ovh2'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('the lock of a task that pct keeps is not reported as removed', () =>
    expectRefusal(['guest.unlock', { vmid, type, lock: 'backup' }], 'refused: pct said: no quorum', {
      [HERE]: 'lock: backup\n',
      'tools/pct': NO_QUORUM,
    }));
  const REHOME: Call = ['guest.rehome', { vmid, type, to: 'ovh2' }];
  const ONLINE = withOvh2({ online: 1 });

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no guest is moved to a node that is off', {}, REHOME, 'conflict: ovh2 is not online'],
    ['no locked guest is moved', { ...ONLINE, [HERE]: `${CT_CONFIG}lock: migrate\n` }, REHOME, 'conflict: it is locked (migrate)'],
    ['a storage that gives no list is not taken for one without the disk', { ...ONLINE, 'tools/pvesh': 'echo {}' }, REHOME, 'unavailable: printed no list of disks'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
