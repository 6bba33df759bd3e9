import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { setAsideLine } from '../../../../../src/core/operations/guest/set-aside.ts';
import { GUEST_IN_CLUSTER, HERE, type, vmid, withOvh2 } from '../guest-in-cluster.ts';
import {
  allowing,
  breaking,
  type Call,
  CT,
  eachTestHasNode,
  everything,
  expectFailure,
  expectRefusal,
  FOLDER,
  type Given,
  GONE,
  give,
  node,
  type Row,
  resultOf,
} from '../scenario.ts';

/** The program runs on ovh1, and ovh2 is off. */

const THERE = 'nodes/ovh2/lxc/103.conf';
const FIREWALL = 'firewall/103.fw';
const config = (disk: string, more = 'unprivileged: 1\n', mac = 'BC:24:11:00:01:03') =>
  `hostname: web\nnet0: name=eth0,hwaddr=${mac},ip=10.1.0.103/24\nrootfs: local-lvm:vm-103-${disk},size=8G\n${more}`;
const OLD = `${config('disk-0')}\n[before]\nsnaptime: 1\nrootfs: local-lvm:vm-103-disk-0,size=8G\n`;
const RESTORED = `#restored\n${config('disk-0')}`;
const MOVED_HOME = `#restored\n${config('disk-1')}`;
const digest = (text: string) => createHash('sha1').update(text).digest('hex');

const setAside = (text = OLD, mode = 'run'): Call => [
  'guest.adopt',
  { vmid, type, from: 'ovh2', aside: digest(text) },
  mode,
];
const swap = (text = OLD, to = 'ovh2', mode = 'run'): Call => [
  'guest.return',
  { vmid, type, to, aside: digest(text) },
  mode,
];
const lost = (from = 'ovh2') => resultOf('guest.lost', { vmid, type, from, aside: true });
const KEPT: Given = { [THERE]: GONE, [`${THERE}.kept-1`]: OLD, [`${THERE}.kept-1.fw`]: 'old rules\n' };

/** The text of each file of the cluster's file system. */
const files = () =>
  Object.fromEntries(
    Object.keys(everything())
      .filter((path) => /^(nodes|firewall)\/.*103/.test(path))
      .map((path) => [path, node.read(path)]),
  );

/** The test's own process stands for the task's. */
function runningTask(kind: string): Given {
  const hex = (value: number) => value.toString(16).toUpperCase().padStart(8, '0');
  const started = Number(readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')[19]);
  return { 'tasks/active': `UPID:ovh1:${hex(process.pid)}:${hex(started)}:6B000000:${kind}:103:root@pam: 0\n` };
}

eachTestHasNode({ ...GUEST_IN_CLUSTER, [HERE]: GONE, [THERE]: OLD, [FIREWALL]: 'old rules\n' });

describe('a config that is set aside', () => {
  test('frees the number, keeps the firewall rules beside it, and can still be read', async () => {
    expect(await lost()).toMatchObject({ digest: digest(OLD), kept: [], config: { unprivileged: '1' } });
    expect((await resultOf(...setAside(OLD, 'dry-run'))).would).toHaveLength(1);
    expect((await resultOf(...setAside(OLD, 'probe'))).state).toBe('absent');
    expect(files()).toEqual({ [THERE]: OLD, [FIREWALL]: 'old rules\n' });

    expect(await resultOf(...setAside())).toMatchObject({ changed: true });
    expect(await resultOf(...setAside())).toMatchObject({ changed: false });
    expect((await resultOf(...setAside(OLD, 'probe'))).state).toBe('already');
    expect((await resultOf(...setAside(OLD, 'dry-run'))).would).toEqual([]);
    expect(files()).toEqual({
      [`${THERE}.kept-1`]: OLD,
      [`${THERE}.kept-1.fw`]: 'old rules\n',
      [FIREWALL]: 'old rules\n',
    });
    const { digest: present, kept } = await lost();
    expect(present).toBeUndefined();
    expect(kept).toMatchObject([{ file: '103.conf.kept-1', digest: digest(OLD), snapshots: [{ name: 'before' }] }]);
  });

  test('is not overwritten in a second outage of its node', async () => {
    await resultOf(...setAside());
    await give({ [THERE]: MOVED_HOME });
    await resultOf(...setAside(MOVED_HOME));
    expect(files()).toMatchObject({ [`${THERE}.kept-1`]: OLD, [`${THERE}.kept-2`]: MOVED_HOME });

    await resultOf(...swap(OLD));
    expect(files()).toMatchObject({ [THERE]: OLD, [`${THERE}.kept-2`]: MOVED_HOME });
  });

  test('is named by the line for root as the program would name it', async () => {
    await give({ [`${THERE}.kept-1`]: MOVED_HOME });
    const line = setAsideLine([{ vmid, type, node: 'ovh2' }]).replace('/etc/pve', node.folder);
    execFileSync('/bin/sh', ['-c', line]);
    expect(files()).toEqual({
      [`${THERE}.kept-1`]: MOVED_HOME,
      [`${THERE}.kept-2`]: OLD,
      [`${THERE}.kept-2.fw`]: 'old rules\n',
      [FIREWALL]: 'old rules\n',
    });
  });

  test('tells no password of cloud-init', async () => {
    await give({
      'nodes/ovh2/qemu-server/103.conf.kept-1': 'name: vm\ncipassword: $5$secret\nunused0: a:vm-103-disk-1\n',
    });
    const { kept } = await resultOf('guest.lost', { vmid, type: 'qemu', from: 'ovh2', aside: true });
    expect(kept[0].config).toEqual({ name: 'vm', unused0: 'a:vm-103-disk-1' });
  });
});

describe('the swap', () => {
  test.each<[string, Given]>([
    ['a restore that deleted the config and the firewall file', { [FIREWALL]: GONE }],
    [
      'a restore that left a blank config and the rules of its backup',
      { [HERE]: 'memory: 128\n', [FIREWALL]: 'older\n' },
    ],
    ['a restore that was killed', { [HERE]: 'lock: create\nrootfs: local-lvm:vm-103-disk-0\n' }],
    [
      'a restore that ended well, while somebody has its console open',
      { [HERE]: RESTORED, ...runningTask('vncproxy') },
    ],
  ])('undoes %s', async (_name, given) => {
    await give({ ...KEPT, ...given });
    const before = files();
    await resultOf(...swap(OLD, 'ovh2', 'dry-run'));
    expect((await resultOf(...swap(OLD, 'ovh2', 'probe'))).state).toBe('absent');
    expect(files()).toEqual(before);

    expect(await resultOf(...swap())).toMatchObject({ node: 'ovh2', changed: true });
    expect(await resultOf(...swap())).toMatchObject({ changed: false });
    expect((await resultOf(...swap(OLD, 'ovh2', 'probe'))).state).toBe('already');
    const keptInTurn = before[HERE] && { [`${HERE}.kept-1`]: before[HERE], [`${HERE}.kept-1.fw`]: before[FIREWALL] };
    expect(files()).toEqual({ [THERE]: OLD, [FIREWALL]: 'old rules\n', ...keptInTurn });
  });

  test('takes away the rules of the backup from a guest that had none, and leaves those of which nothing is known', async () => {
    await give({ ...KEPT, [`${THERE}.kept-1.fw`]: '' });
    await resultOf(...swap());
    expect(files()).toEqual({ [THERE]: OLD });

    await give({ ...KEPT, [`${THERE}.kept-1.fw`]: GONE, [FIREWALL]: 'present\n' });
    await resultOf(...swap());
    expect(files()).toEqual({ [THERE]: OLD, [FIREWALL]: 'present\n' });
  });

  test('goes back after the move home, is not undone by a repeat, and can go forth again', async () => {
    const withOldDisk = `${MOVED_HOME}unused0: local-lvm:vm-103-disk-0\n`;
    await give({ [THERE]: GONE, [`${HERE}.kept-1`]: OLD, [HERE]: withOldDisk });
    await resultOf(...swap(OLD, 'ovh1'));
    expect(await resultOf(...swap(OLD, 'ovh1'))).toMatchObject({ changed: false });
    expect(files()).toMatchObject({ [HERE]: OLD, [`${HERE}.kept-2`]: withOldDisk });

    await resultOf(...swap(withOldDisk, 'ovh1'));
    expect(files()).toMatchObject({ [HERE]: withOldDisk, [`${HERE}.kept-3`]: OLD });
  });

  test('that broke off has kept both configs, and a second call ends it', async () => {
    await expectFailure(swap(), 'refused: cannot be moved', {
      ...KEPT,
      [HERE]: RESTORED,
      ...breaking('rename', THERE),
    });
    expect(files()).toMatchObject({ [`${HERE}.kept-1`]: RESTORED, [`${THERE}.kept-1`]: OLD });
    await give({ 'tools/fails-rename': GONE });
    await resultOf(...swap());
    expect(files()).toMatchObject({ [`${HERE}.kept-1`]: RESTORED, [THERE]: OLD });
  });
});

describe('guards', () => {
  const PRIVILEGED = config('disk-0', '');
  const MAPPED_TO_ROOT = config('disk-0', 'unprivileged: 1\nlxc.idmap: u 0 0 65536\n');
  const CLOSED = allowing({ privileged: [] });
  const NO_QUORUM = { members: JSON.stringify({ nodename: 'ovh1', cluster: { quorate: 0 }, nodelist: { ovh2: {} } }) };
  const named = (aside: unknown): Call => ['guest.return', { vmid, type, to: 'ovh2', aside }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['nothing is set aside while its node is a member', withOvh2({ online: 1 }), setAside(), 'conflict: is a member'],
    ['nothing is set aside while its node answers', { answering: '10.0.0.2\n' }, setAside(), 'conflict: still answers at'],
    ['nothing is set aside while the guest answers', { answering: '10.1.0.103\n' }, setAside(), 'conflict: the address of guest 103'],
    ['a dry run hears the guest whose config is kept already', { ...KEPT, [HERE]: RESTORED, answering: '10.1.0.103\n' }, setAside(OLD, 'dry-run'), 'conflict: the address of guest 103'],
    ['a dry run sees the node of a kept config come back', { ...KEPT, ...withOvh2({ online: 1 }) }, setAside(OLD, 'dry-run'), 'conflict: is a member'],
    ['nothing is set aside without quorum', NO_QUORUM, setAside(), 'conflict: has no quorum'],
    ['another config than the planned one is not set aside', {}, setAside(RESTORED), 'changed: has changed'],
    ['a closed privileged container is not set aside', { ...CLOSED, [THERE]: PRIVILEGED }, setAside(PRIVILEGED), 'forbidden: is privileged'],
    ['a closed privileged config gets no disks that the caller may have filled', { ...KEPT, ...CLOSED, [`${THERE}.kept-1`]: PRIVILEGED }, swap(PRIVILEGED), 'forbidden: is privileged'],
    ['nor does one whose root is the node’s', { ...KEPT, ...CLOSED, [`${THERE}.kept-1`]: MAPPED_TO_ROOT }, swap(MAPPED_TO_ROOT), 'forbidden: is privileged'],
    ['a guest that the node does not allow is not swapped', { ...KEPT, ...allowing({ vmids: [104] }) }, swap(), 'forbidden: does not allow guest 103'],
    ['nothing is swapped without quorum', { ...KEPT, ...NO_QUORUM }, swap(), 'conflict: has no quorum'],
    ['nothing is swapped to a node that the cluster lacks', { ...KEPT, 'nodes/ovh9/lxc/103.conf.kept-1': OLD }, swap(OLD, 'ovh9'), 'not-found: no node ovh9'],
    ['the kept config of another guest is not taken', { [THERE]: GONE, 'nodes/ovh2/lxc/104.conf.kept-1': OLD }, swap(), 'not-found: keeps no such config'],
    ['a firewall file is not taken for a config', KEPT, swap('old rules\n'), 'not-found: keeps no such config'],
    ['a path names no config', KEPT, named('../../ovh1/lxc/104.conf'), 'bad-input: not the digest'],
    ['content is no config', KEPT, named('lxc.hook.pre-start: /bin/sh'), 'bad-input: not the digest'],
    ['a flag names no config', KEPT, named(true), 'bad-input: not a text'],
    ['a guest that runs is not swapped', { ...KEPT, [HERE]: RESTORED, state: 'RUNNING\n' }, swap(), 'conflict: it runs here'],
    ['a restore that still runs is not swapped, though its config is blank', { ...KEPT, [HERE]: 'memory: 128\n', ...runningTask('qmrestore') }, swap(), 'conflict: a task of it still runs'],
    ['a locked guest is not swapped', { ...KEPT, [HERE]: `${RESTORED}lock: backup\n` }, swap(), 'conflict: it is locked (backup)'],
    ['a guest of HA is not swapped', { ...KEPT, [HERE]: RESTORED, 'ha/resources.cfg': 'ct: 103\n\tstate started\n' }, swap(), 'conflict: HA does not report'],
    ['a later guest with that number is not swapped', { ...KEPT, [HERE]: config('disk-0', '', 'BC:24:11:00:09:09') }, swap(), 'conflict: another guest has its number'],
    ['nor is a later guest without a network', { ...KEPT, [HERE]: 'hostname: web\nrootfs: a:vm-103-disk-0\n' }, swap(), 'conflict: another guest has its number'],
    ['nor one of the other type', { ...KEPT, 'nodes/ovh1/qemu-server/103.conf': 'name: web\n' }, swap(), 'conflict: its number is taken'],
    ['nor one on a third node', { ...KEPT, 'nodes/ovh3/lxc': FOLDER, 'nodes/ovh3/lxc/103.conf': RESTORED }, swap(), 'conflict: its number is taken'],
    ['a kept config that names the present disk is not trusted', { [THERE]: GONE, [`${HERE}.kept-1`]: OLD, [HERE]: RESTORED }, swap(OLD, 'ovh1'), 'conflict: is its present disk'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('root can open a privileged container', async () => {
    await give({ ...allowing({ privileged: [103] }), [THERE]: PRIVILEGED });
    await resultOf(...setAside(PRIVILEGED));
    expect(await resultOf(...swap(PRIVILEGED))).toMatchObject({ changed: true });
  });

  test('nothing is set aside when the node comes back while it is pinged', async () => {
    const back = withOvh2({ online: 1 })['members'] as string;
    await expectFailure(setAside(), 'conflict: is a member', {
      back,
      'tools/ping': 'cp $NODE/back $NODE/members; exit 1',
    });
    expect(files()).toEqual({ [THERE]: OLD, [FIREWALL]: 'old rules\n' });
  });
});

describe('a node’s own guest', () => {
  const OWN: Given = { [THERE]: GONE, [HERE]: OLD };
  const ALONE: Given = { members: '{"nodename":"ovh1","version":0}', 'corosync.conf': GONE };
  const inHa = (state: string, status?: string): Given => ({
    'ha/resources.cfg': `ct: 103\n\tstate ${state}\n`,
    manager_status: JSON.stringify({ service_status: status ? { 'ct:103': { state: status } } : {} }),
  });
  const own = (more: object = {}, mode = 'run'): Call => [
    'guest.adopt',
    { vmid, type, from: 'ovh1', aside: digest(OLD), ...more },
    mode,
  ];

  test.each<[string, Given]>([
    ['in a cluster', {}],
    ['on a host without a cluster', ALONE],
    ['that HA ignores', inHa('ignored')],
    ['that HA has disabled', inHa('disabled', 'stopped')],
  ])('%s is set aside, and taken back', async (_name, given) => {
    await give({ ...OWN, ...given });
    expect((await lost('ovh1')).digest).toBe(digest(OLD));
    expect(await resultOf(...own())).toMatchObject({ node: 'ovh1', changed: true });
    expect(files()).toEqual({
      [`${HERE}.kept-1`]: OLD,
      [`${HERE}.kept-1.fw`]: 'old rules\n',
      [FIREWALL]: 'old rules\n',
    });

    await give({ [HERE]: MOVED_HOME });
    expect(await resultOf(...own())).toMatchObject({ changed: false });
    expect((await resultOf(...own({}, 'probe'))).state).toBe('already');
    await resultOf(...swap(OLD, 'ovh1'));
    expect(files()).toMatchObject({ [HERE]: OLD, [`${HERE}.kept-2`]: MOVED_HOME });
    expect((await resultOf(...own({}, 'probe'))).state).toBe('absent');
  });

  test('is rehearsed while it still runs', async () => {
    await give({ ...OWN, state: 'RUNNING\n' });
    expect((await resultOf(...own({}, 'dry-run'))).would).toHaveLength(1);
  });

  test('that HA has brought without its disks is kept under the node that has them', async () => {
    await give(OWN);
    expect(await resultOf(...own({ keepOn: 'ovh2' }))).toMatchObject({ node: 'ovh2', changed: true });
    expect(await resultOf(...own({ keepOn: 'ovh2' }))).toMatchObject({ changed: false });
    expect(files()).toEqual({
      [`${THERE}.kept-1`]: OLD,
      [`${THERE}.kept-1.fw`]: 'old rules\n',
      [FIREWALL]: 'old rules\n',
    });
  });

  // biome-ignore format: this is a table
  test.each<Row>([
    ['stays while it runs', { state: 'RUNNING\n' }, own(), 'conflict: it runs here'],
    ['stays while it is being started', runningTask('vzstart'), own(), 'conflict: a task of it still runs'],
    ['stays while it is locked', { [HERE]: `lock: backup\n${OLD}` }, own(), 'conflict: it is locked (backup)'],
    ['stays while HA may start it', inHa('started', 'error'), own(), 'conflict: HA does not report'],
    ['stays until HA has let go of it', inHa('ignored', 'started'), own(), 'conflict: HA does not report'],
    ['stays if its config has changed', { [HERE]: RESTORED }, own(), 'changed: has changed'],
    ['stays if it is privileged and closed', { ...allowing({ privileged: [] }), [HERE]: config('disk-0', '') }, own(), 'forbidden: is privileged'],
    ['stays on a node whose corosync has not started', { ...ALONE, 'corosync.conf': 'nodelist {}' }, own(), 'unavailable: does not name the nodes'],
    ['stays while the cluster file system is away', { ...ALONE, members: GONE }, own(), 'unavailable: does not name the nodes'],
    ['stays while the node with its disks answers', { answering: '10.0.0.2\n' }, own({ keepOn: 'ovh2' }), 'conflict: still answers at'],
    ['is not kept under a node that the cluster lacks', {}, own({ keepOn: 'ovh9' }), 'not-found: no node ovh9'],
    ['is not kept under a path', {}, own({ keepOn: '../priv' }), 'bad-input: the name of a node'],
    ['is the only one that can be kept elsewhere', { [HERE]: GONE, [THERE]: OLD }, own({ from: 'ovh2', keepOn: 'ovh1' }), 'bad-input: only for a guest of this node'],
    ['is not kept elsewhere without aside', {}, own({ aside: undefined, keepOn: 'ovh2' }), 'bad-input: needs aside'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, { ...OWN, ...given }));
});

describe('without aside, a guest on shared storage', () => {
  const RETURN: Call = ['guest.return', { vmid, type, to: 'ovh2' }];
  const ON_SHARED: Given = {
    [THERE]: GONE,
    [HERE]: 'rootfs: ceph:vm-103-disk-0\nmp0: san:vm-103-disk-0,mp=/a\nmp1: /srv,mp=/b\n',
    datasets: '',
    [CT]: 'hostname: web\n',
    'machine/etc/pve/storage.cfg':
      'zfspool: local-zfs\n\tpool rpool/data\n\nrbd: ceph\n\tpool a\n\nlvm: san\n\tshared 1\n\nlvmthin: thin\n\tvgname pve\n',
  };

  test('is given back while it is stopped', async () => {
    await give(ON_SHARED);
    expect(await resultOf(...RETURN)).toMatchObject({ node: 'ovh2', changed: true });
  });

  test.each<Row>([
    ['stays while it runs', { state: 'RUNNING\n' }, RETURN, 'conflict: it runs here'],
    ['stays while it is being started', runningTask('vzstart'), RETURN, 'conflict: a task of it still runs'],
    [
      'stays if one disk is local',
      { [HERE]: 'rootfs: ceph:vm-103-disk-0\nmp0: thin:vm-103-disk-0\n' },
      RETURN,
      'conflict: no ZFS volume',
    ],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, { ...ON_SHARED, ...given }));
});
