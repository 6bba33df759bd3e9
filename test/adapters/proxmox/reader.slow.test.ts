import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { guestsFrom } from '../../../adapters/proxmox/guests.ts';
import { grantPrivilegeLine } from '../../../adapters/proxmox/missing-privileges.ts';
import type { WorldSpec } from '../../../adapters/simulator/index.ts';
import { ResourcesAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { type Setting, setUp } from '../../support/fakes/proxmox-client.ts';

describe.each(['8.4', '9.2'] as const)('a cluster of %s', (pve) => {
  let world: Setting;
  beforeEach(async () => {
    world = await setUp(pve);
  });
  afterEach(() => world.close());
  const rebuild = async (change: (spec: WorldSpec) => WorldSpec) => {
    await world.close();
    world = await setUp(pve, change);
  };
  const asked = () => world.sim.requests.map((request) => `${request.method} ${request.path}`);

  test('tells its version', async () => {
    const { major, minor, text } = await world.connect().reader().version();
    expect(`${major}.${minor}`).toBe(pve);
    expect(text.startsWith(`${pve}.`)).toBe(true);
  });

  test('tells votes and members for three calls to one node, and asks the others whether there is a QDevice', async () => {
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({
      clusterName: 'off',
      asked: 'ovh1',
      quorate: true,
      expected: 4,
      present: 4,
      needed: 3,
    });
    expect(told).toMatchObject({ votesKnown: true, cutOff: [] });
    expect(told.members.map(({ name, online, votes }) => [name, online, votes])).toEqual([
      ['ovh1', true, 1],
      ['ovh2', true, 1],
      ['ovh3', true, 1],
      ['ovh4', true, 1],
    ]);
    expect(told).not.toHaveProperty('qdeviceUnconfirmed');
    expect(asked().filter((call) => call !== 'GET /cluster/config/qdevice')).toHaveLength(2);
  });

  test('has a QDevice although the node that was asked knows of none, since its service there has stopped', async () => {
    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true };
    world.sim.failNext({ path: '/cluster/config/qdevice' }, { status: 200, reason: 'OK', body: { data: {} } });
    const told = await world.connect().reader().membership();
    expect(told.qdevice).toEqual({ state: 'Connected', votes: 1, connected: true, stoppedOn: 'ovh1' });
    expect(told).toMatchObject({ expected: 5, present: 5 });
  });

  test('asks the second node about a QDevice anew at each look, and does without it once it is dead', async () => {
    const connection = world.connect({ nodes: ['ovh1', 'ovh2'] });
    const look = () => connection.reader().membership();
    expect(await look()).not.toHaveProperty('qdevice');
    world.sim.world.qdevice = { host: '10.0.9.9:5403', connected: true };
    world.sim.failNext(
      { path: '/cluster/config/qdevice', node: 'ovh1' },
      { status: 200, reason: 'OK', body: { data: {} } },
    );
    expect((await look()).qdevice).toMatchObject({ connected: true, stoppedOn: 'ovh1' });
    world.sim.world.qdevice = undefined;
    await world.sim.unplug('ovh2');
    expect(await look()).toMatchObject({ qdeviceUnconfirmed: true });
  });

  test('of which only one node can be asked may have a QDevice that this node does not know', async () => {
    const told = await world
      .connect({ nodes: ['ovh1'] })
      .reader()
      .membership();
    expect(told).toMatchObject({ asked: 'ovh1', qdeviceUnconfirmed: true });
  });

  test('is asked elsewhere when the first node is dead', async () => {
    await world.sim.unplug('ovh1');
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ asked: 'ovh2', quorate: true, expected: 4, present: 3, needed: 3 });
    expect(told.members.filter(({ online }) => !online).map(({ name }) => name)).toEqual(['ovh1']);
    expect(world.events).toContainEqual({ kind: 'switched', from: world.sim.url('ovh1'), to: world.sim.url('ovh2') });
  });

  test('a cut-off node answers, but a quorate one is believed, now and later', async () => {
    world.sim.partition(['ovh1'], ['ovh2', 'ovh3', 'ovh4']);
    const connection = world.connect();
    const told = await connection.reader().membership();
    expect(told).toMatchObject({ asked: 'ovh2', quorate: true, present: 3, cutOff: ['ovh1'] });
    expect(await connection.reader().membership()).toMatchObject({ asked: 'ovh2', quorate: true });
  });

  test('cut in two halves has no quorum, and the node that was asked says so', async () => {
    world.sim.partition(['ovh1', 'ovh2'], ['ovh3', 'ovh4']);
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ asked: 'ovh1', quorate: false, expected: 4, present: 2, needed: 3, cutOff: [] });
  });

  test('whose vote list cannot be read is told with one vote each, and says that it is a guess', async () => {
    world.sim.failNext(
      { path: '/cluster/config/nodes' },
      { status: 403, reason: 'Permission check failed (/, Sys.Audit)' },
    );
    expect(await world.connect().reader().membership()).toMatchObject({ votesKnown: false, expected: 4, present: 4 });
  });

  test('whose QDevice cannot be asked about is not told to have none', async () => {
    world.sim.failNext({ path: '/cluster/config/qdevice' }, { status: 500, reason: "Can't use an undefined value" });
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ qdeviceUnknown: true, quorate: true });
    expect(await world.connect().reader().membership()).not.toHaveProperty('qdeviceUnknown');
  });

  test('with uneven votes counts votes, not nodes', async () => {
    await rebuild((spec) => ({
      ...spec,
      nodes: spec.nodes.map((node) => ({ ...node, votes: node.name === 'ovh1' ? 3 : 1 })),
    }));
    await world.sim.unplug('ovh4');
    expect(await world.connect().reader().membership()).toMatchObject({ expected: 6, present: 5, needed: 4 });
  });

  test('of two nodes lives on with its QDevice', async () => {
    await rebuild((spec) => ({
      ...spec,
      nodes: spec.nodes.slice(0, 2),
      guests: [],
      replication: [],
      ha: [],
      haRules: [],
      backupJobs: [],
      qdevice: { host: '10.0.9.9:5403' },
    }));
    expect(await world.connect().reader().membership()).toMatchObject({ expected: 3, present: 3, needed: 2 });
    await world.sim.unplug('ovh2');
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ quorate: true, expected: 3, present: 2, qdevice: { votes: 1, connected: true } });
    world.sim.setQdevice(false);
    expect(await world.connect().reader().membership()).toMatchObject({
      quorate: false,
      present: 1,
      qdevice: { connected: false },
    });
  });

  test('remembers within one view and looks anew in the next', async () => {
    const connection = world.connect();
    const view = connection.reader();
    await Promise.all([view.guests(), view.nodes()]);
    await view.guests();
    expect(asked()).toEqual(['GET /cluster/resources']);
    await connection.reader().guests();
    expect(asked()).toHaveLength(2);
  });

  test('asks again after a failure within one view', async () => {
    const view = world.connect().reader();
    world.sim.failNext({ path: '/cluster/resources' }, { status: 500, reason: 'got timeout' });
    expect(await failureOf(view.guests())).toMatchObject({ kind: 'conflict' });
    expect(await view.guests()).not.toHaveLength(0);
  });

  test('finds nodes whatever the case, and names them all when there is none such', async () => {
    const view = world.connect().reader();
    expect(await view.node('OVH2')).toMatchObject({ name: 'ovh2', online: true, cores: 16 });
    expect((await failureOf(view.node('ovh9'))).why).toContain('ovh1, ovh2, ovh3, ovh4');
    expect((await failureOf(view.storages('../access'))).kind).toBe('not-found');
  });

  test('says which node is down when it is asked about', async () => {
    await world.sim.unplug('ovh4');
    const view = world.connect().reader();
    expect((await view.nodes()).find(({ name }) => name === 'ovh4')?.online).toBe(false);
    expect(await failureOf(view.node('ovh4'))).toMatchObject({ kind: 'unavailable', status: 595 });
  });

  test('does not call guests of a dead node stopped', async () => {
    await world.sim.unplug('ovh4');
    const guests = await world.connect().reader().guests();
    expect(guests.filter(({ node }) => node === 'ovh4').map(({ status }) => status)).toEqual(['unknown', 'unknown']);
    expect(guests.find(({ vmid }) => vmid === 101)?.status).toBe('running');
  });

  test('tells a guest in full', async () => {
    const view = world.connect().reader();
    const detail = await view.guestDetail({ vmid: 103, node: 'ovh2', type: 'lxc' });
    expect(detail).toMatchObject({
      vmid: 103,
      name: 'nutrition',
      status: 'running',
      protection: true,
      hastate: 'started',
    });
    expect(detail.mac).toMatch(/^([0-9A-F]{2}:){5}[0-9A-F]{2}$/);
    expect(detail.volumes).toEqual([
      {
        key: 'rootfs',
        volid: 'local-zfs:subvol-103-disk-0',
        storage: 'local-zfs',
        size: '32G',
        bytes: 32 * 1024 ** 3,
        owner: 103,
        replicate: true,
        mountpoint: '/',
      },
    ]);
    expect(detail.digest).toMatch(/^[0-9a-f]{40}$/);
    expect(await failureOf(view.guestDetail({ vmid: 103, node: 'ovh1', type: 'lxc' }))).toMatchObject({
      kind: 'not-found',
    });
  });

  test('tells storages with what is free, templates newest first, and bridges', async () => {
    const view = world.connect().reader();
    const storages = await view.storages('ovh1');
    expect(storages.map(({ id, type }) => [id, type])).toEqual([
      ['backups', 'nfs'],
      ['local', 'dir'],
      ['local-zfs', 'zfspool'],
    ]);
    expect(storages.every(({ active, free, total }) => active && free! > 0 && total! > free!)).toBe(true);
    expect((await view.templates('ovh1')).found.map(({ name }) => name)).toEqual([
      'debian-13-standard_13.1-2_amd64',
      'debian-12-standard_12.12-1_amd64',
    ]);
    expect(await view.bridges('ovh1')).toEqual(['vmbr0']);
  });

  test('gives the next vmid that is neither taken nor unwanted', async () => {
    const view = world.connect().reader();
    expect(await view.nextVmid(new Set())).toBe(100);
    expect(await view.nextVmid(new Set([100, 105]))).toBe(106);
    expect(await view.nextVmid(new Set(), [101, 120])).toBe(105);
    expect((await failureOf(view.nextVmid(new Set(), [101, 104]))).kind).toBe('conflict');
    expect([await view.vmidFree(101), await view.vmidFree(105)]).toEqual([false, true]);
  });

  test('gives no vmid that a hidden guest has', async () => {
    const view = world.connect({ token: 'nobody@pve!none' }).reader();
    expect(await view.nextVmid(new Set(), [101, 120])).toBe(105);
  });

  test('tells replication jobs and their state', async () => {
    const view = world.connect().reader();
    expect(await view.replicationJobs()).toContainEqual({
      id: '117-0',
      guest: 117,
      source: 'ovh1',
      target: 'ovh4',
      schedule: '*/5',
      disabled: false,
      comment: 'wiki',
      removing: false,
    });
    expect((await view.replicationState('ovh2')).map(({ id, target }) => [id, target])).toEqual([
      ['103-0', 'ovh3'],
      ['104-0', 'ovh1'],
    ]);
  });

  test('tells snapshots, the oldest first, without the pseudo one, and whether there can be any', async () => {
    const connection = world.connect();
    const guest = { vmid: 120, node: 'ovh4', type: 'lxc' } as const;
    expect(await connection.reader().snapshots(guest)).toEqual({ all: [] });
    expect(await connection.reader().canSnapshot(guest)).toBe(true);
    const config = {};
    world.sim.world.guest(120)!.snapshots = [
      { name: 'v2', snaptime: 2_000, description: 'bascule:r1\n', parent: 'v1', snapstate: 'prepare', config },
      { name: 'a-later', snaptime: 1_000, description: '', parent: 'v1', config },
      { name: 'v1', snaptime: 1_000, description: '', config },
    ];
    world.sim.world.guest(120)!.parent = 'v1';
    world.sim.world.guest(120)!.config['mp0'] = '/mnt/data,mp=/data';
    const view = connection.reader();
    expect(await view.snapshots(guest)).toEqual({
      base: 'v1',
      all: [
        { name: 'v1', at: 1_000, description: '', usable: true, memory: false },
        { name: 'a-later', at: 1_000, description: '', usable: true, memory: false, parent: 'v1' },
        { name: 'v2', at: 2_000, description: 'bascule:r1', usable: false, memory: false, parent: 'v1' },
      ],
    });
    expect(await view.canSnapshot(guest)).toBe(false);
  });

  test('tells what HA manages', async () => {
    const services = await world.connect().reader().haServices();
    expect(services.map(({ sid, node }) => [sid, node])).toEqual([
      ['ct:103', 'ovh2'],
      ['vm:201', 'ovh1'],
    ]);
  });

  test('tells where HA may run its guests, by rules or by groups', async () => {
    const [nutrition, docker] = await world.connect().reader().haPlacements();
    expect(nutrition).toEqual({
      sid: 'ct:103',
      rule: 'nutrition-nodes',
      nodes: [
        { name: 'ovh2', priority: 2 },
        { name: 'ovh3', priority: 1 },
      ],
      strict: true,
      failback: true,
      together: [],
      apart: [],
    });
    expect(docker).toMatchObject({ sid: 'vm:201', nodes: [], strict: false, failback: true });
    expect(docker?.rule).toBeUndefined();
  });

  test('answers an empty list for lack of rights with the right that lacks', async () => {
    const view = world.connect({ token: 'nobody@pve!none' }).reader();
    for (const question of [view.guests(), view.replicationJobs()]) {
      const failure = await failureOf(question);
      expect(failure).toMatchObject({ kind: 'no-privilege' });
      expect(failure.next).toContain("pveum role add Bascule-VMAudit --privs 'VM.Audit'");
      expect(failure.next).toContain("--users 'nobody@pve' --tokens 'nobody@pve!none'");
    }
    expect((await failureOf(view.storages('ovh1'))).why).toContain('Datastore.Audit on /storage');
    expect((await failureOf(view.membership())).kind).toBe('no-privilege');
  });

  test('the right to write on one storage is never given on all of them', () => {
    const line = grantPrivilegeLine('/storage/pbs', ['Datastore.AllocateSpace'], 'bascule@pve!watch=x');
    expect(line).toContain('pveum acl modify /storage/pbs ');
  });

  test.each([
    ['bascule@pve!operate', '/vms/103', 'VM.Snapshot.Rollback'],
    ['bascule@pve!watch', '/vms', 'VM.Backup'],
    ['bascule@pve!watch', '/storage/local-zfs', 'Datastore.AllocateSpace'],
  ])('the line that gives %s what it lacks on %s takes nothing away', async (token, path, privilege) => {
    const held = async (): Promise<ReadonlySet<string>> => {
      const all = await world.connect({ token }).reader().permissions();
      return all.get(path) ?? all.get(path.replace(/\/[^/]+$/, '')) ?? new Set();
    };
    const before = await held();
    const line = grantPrivilegeLine(path, [privilege], token, await world.connect({ token }).reader().permissions());
    const [, id = '', privs = '', at = ''] =
      /role add (\S+) --privs '(.+?)' && pveum acl modify (\S+)/.exec(line) ?? [];
    await rebuild((spec) => ({
      ...spec,
      roles: [...(spec.roles ?? []), { id, privs: privs.split(',') }],
      acl: [...(spec.acl ?? []), ...['bascule@pve', token].map((ugid) => ({ path: at, role: id, ugid }))],
    }));
    const after = await held();
    const kind = privilege.split('.', 1)[0]!;
    expect([...after]).toContain(privilege);
    expect([...before].filter((one) => one.startsWith(kind) && !after.has(one))).toEqual([]);
  });

  test('the line in a refusal of Proxmox repeats what the token has on guests from /', async () => {
    const { writer, reader } = world.connect({ token: 'bascule@pve!watch' });
    const { node } = (await reader().guests()).find(({ vmid }) => vmid === 103)!;
    const ofGuests = [...((await reader().permissions()).get('/') ?? [])].filter((one) => one.startsWith('VM.'));
    const { next } = await failureOf(
      writer.send({ method: 'POST', path: `/nodes/${node}/lxc/103/status/stop`, params: {} }),
    );
    expect(next).toContain(`--privs '${[...ofGuests, 'VM.PowerMgmt'].sort().join(',')}'`);
  });

  test('does not say "no templates" to a token that may only fill the storage', async () => {
    await rebuild((spec) => ({
      ...spec,
      roles: [...(spec.roles ?? []), { id: 'Filler', privs: ['Datastore.AllocateSpace'] }],
      tokens: [...(spec.tokens ?? []), { id: 'nobody@pve!filler', privsep: false }],
      acl: [...(spec.acl ?? []), { path: '/storage', role: 'Filler', ugid: 'nobody@pve' }],
    }));
    const view = world.connect({ token: 'nobody@pve!filler' }).reader();
    expect(await view.storages('ovh1')).not.toHaveLength(0);
    expect(await failureOf(view.templates('ovh1'))).toMatchObject({ kind: 'no-privilege' });
  });

  test('may be empty for good', async () => {
    await rebuild((spec) => ({ ...spec, guests: [], replication: [], ha: [], haRules: [], backupJobs: [] }));
    const view = world.connect().reader();
    expect([await view.guests(), await view.replicationJobs(), await view.haServices()]).toEqual([[], [], []]);
    expect(asked().filter((one) => one === 'GET /access/permissions')).toHaveLength(1);
  });

  test('of one host without a cluster is quorate by itself', async () => {
    await rebuild((spec) => ({
      ...spec,
      cluster: undefined,
      nodes: spec.nodes.slice(0, 1),
      guests: [],
      replication: [],
      ha: [],
      haRules: [],
      backupJobs: [],
    }));
    const told = await world.connect().reader().membership();
    expect(told).toMatchObject({ asked: 'ovh1', quorate: true, expected: 1, present: 1, needed: 1, votesKnown: true });
    expect(told).not.toHaveProperty('clusterName');
  });

  test('that nobody answers for is unavailable', async () => {
    for (const node of world.sim.nodes) await world.sim.unplug(node);
    expect(await failureOf(world.connect().reader().membership())).toMatchObject({ kind: 'unavailable', sent: 'no' });
    expect(await failureOf(world.connect().reader().guests())).toMatchObject({ kind: 'unavailable', sent: 'no' });
  });
});

test('a guest of a dead node is of unknown status at once, and later loses its name', () => {
  const rows = (status: string, name?: string) =>
    ResourcesAnswer.parse([
      { type: 'node', node: 'ovh2', status },
      { type: 'lxc', vmid: 103, node: 'ovh2', status: name ? 'running' : 'unknown', ...(name ? { name } : {}) },
    ]);
  expect(guestsFrom(rows('online', 'robotoff'))).toMatchObject([{ name: 'robotoff', status: 'running' }]);
  expect(guestsFrom(rows('offline', 'robotoff'))).toMatchObject([{ name: 'robotoff', status: 'unknown' }]);
  expect(guestsFrom(rows('offline'))).toMatchObject([{ name: '', status: 'unknown' }]);
});
