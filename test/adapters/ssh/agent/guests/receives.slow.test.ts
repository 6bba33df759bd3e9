import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { GUEST_IN_CLUSTER, HERE, vmid, withOvh2 } from '../guest-in-cluster.ts';
import {
  allowing,
  CT_CONFIG,
  eachTestHasNode,
  expectRefusal,
  failing,
  type Given,
  GONE,
  give,
  link,
  node,
  resultOf,
} from '../scenario.ts';

/** The receivers are real processes, and the only ones that the program sees. */

const PVESM = `$| = 1;
  my $child = fork || exec 'cat';
  print STDERR $child;
  waitpid $child, 0;
  print 'rolled back';`;

eachTestHasNode({ ...GUEST_IN_CLUSTER, pvesm: PVESM });

const VOLUME = 'local-zfs:subvol-103-disk-0';
const ON_OVH2: Given = { [HERE]: GONE, 'nodes/ovh2/lxc/103.conf': CT_CONFIG };

const volumeFirst = (snapshot = '__replicate_103-0_1795000900__') => `${VOLUME} zfs - -snapshot ${snapshot}`;
const volumeLast = (snapshot = '__replicate_103-0_1795000900__') => `-snapshot ${snapshot} -- ${VOLUME} zfs -`;

async function startReceiver(args = volumeLast(), editStatus?: (status: string) => string) {
  const receiver = spawn('perl', [`${node.folder}/pvesm`, 'import', ...args.split(' ')]);
  onTestFinished(() => void receiver.stdin.destroy());
  const printed = text(receiver.stdout);
  const pids = [String(receiver.pid), String(await once(receiver.stderr, 'data'))];
  for (const pid of pids) {
    const [real, seen] = [`/proc/${pid}`, `machine/proc/${pid}`];
    const status = editStatus?.(readFileSync(`${real}/status`, 'utf8')) ?? link(`${real}/status`);
    for (const file of ['stat', 'cmdline']) await give({ [`${seen}/${file}`]: link(`${real}/${file}`) });
    await give({ [`${seen}/status`]: status });
  }
  const timesOut = () => {
    receiver.stdin.destroy();
    return printed;
  };
  return { pids, timesOut };
}

const found = async () => (await resultOf('system.facts', { ask: { receives: {} } })).answers.receives;
const end = (mode?: string) => resultOf('receive.end', { vmid }, mode);

test.each<[string, Given, object[], string?]>([
  ['this node', {}, [{ vmid, volume: VOLUME }]],
  ['this node, from an older sender,', {}, [{ vmid, volume: VOLUME }], volumeFirst()],
  ['a node that has left', ON_OVH2, []],
])('the receive of a guest of %s is ended without its rollback', async (_, given, receives, args) => {
  await give(given);
  const { pids, timesOut } = await startReceiver(args);
  expect(await found()).toEqual({ state: 'ok', facts: { receives, unrecognised: [] } });
  expect(await end('dry-run')).toMatchObject({ would: [{ command: ['kill', '-KILL', ...pids] }] });
  expect(await end('probe')).toMatchObject({ state: 'absent' });
  expect(await end()).toEqual({ changed: true, evidence: `the receive of ${VOLUME} was ended` });
  expect(await end('probe')).toMatchObject({ state: 'already' });
  expect(await timesOut()).toBe('');
});

test.each<[string, ...Parameters<typeof startReceiver>]>([
  ['another guest', volumeLast('__replicate_1030-0_1795000900__')],
  ['a migration', volumeFirst('__migration__')],
  ['a migration of a replicated guest', volumeLast('__migration__ -base __replicate_103-0_1795000000__')],
  ['another user', undefined, (status) => status.replace(/^Uid:.*/m, 'Uid:\t4711\t4711')],
  ['a container', undefined, (status) => `NSpid:\t900\t7\n${status}`],
])('no process is ended or reported that belongs to %s', async (_, ...how) => {
  const { timesOut } = await startReceiver(...how);
  expect((await found()).facts).toEqual({ receives: [], unrecognised: [] });
  expect(await end()).toMatchObject({ changed: false });
  expect(await timesOut()).toBe('rolled back');
});

test.each<[`${string}: ${string}`, Given]>([
  ['conflict: ovh2 is a member', { ...ON_OVH2, ...withOvh2({ online: 1 }) }],
  ['conflict: has no quorum', { ...ON_OVH2, members: '{"nodename":"ovh1","cluster":{},"nodelist":{"ovh2":{}}}' }],
  ['not-found: no node of this cluster has guest 103', { [HERE]: GONE }],
  ['forbidden: does not allow receive.end', allowing({ verbs: ['guest.lost'] })],
])('a receive goes on after the refusal “%s”', async (refusal, given) => {
  const { timesOut } = await startReceiver();
  await expectRefusal(['receive.end', { vmid }], refusal, given);
  expect(await timesOut()).toBe('rolled back');
});

test('a receive that only ZFS shows is reported, unless its guest is on another node', async () => {
  await give({ 'tools/zfs': 'echo rpool/data/subvol-103-disk-0/%recv' });
  expect((await found()).facts).toEqual({ receives: [], unrecognised: [{ vmid, volume: VOLUME }] });
  await give(ON_OVH2);
  expect((await found()).facts).toEqual({ receives: [], unrecognised: [] });
});

test('a failure of ZFS hides no process, and does not count as a check', async () => {
  await give({ 'tools/zfs': failing('pool I/O is currently suspended') });
  await startReceiver();
  expect((await found()).facts).toEqual({ receives: [{ vmid, volume: VOLUME }] });
});

test('without the cluster file system, it is unknown whether a receive is healthy', async () => {
  await startReceiver();
  await give({ members: GONE, [HERE]: GONE });
  expect(await found()).toMatchObject({ state: 'failed' });
});

test('a config of an earlier release allows it with guest.adopt', async () => {
  await give(allowing({ verbs: ['hello', 'guest.adopt'] }));
  expect((await resultOf('hello', {})).verbs).toContain('receive.end');
  expect(await end()).toMatchObject({ changed: false });
});
