import { describe, expect, test } from 'vitest';
import type { StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { type FakeGuest, fourNodes, GIB, NOW, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openQuietWorld } from '../checks/quiet-world.ts';

const disk = (vmid: number, gib: number, n = 0): StoredVolume => ({
  ...{
    volid: `local-zfs:subvol-${vmid}-disk-${n}`,
    content: 'rootdir',
    vmid,
    size: gib * GIB,
    at: 0,
    protected: false,
  },
});
const archive = (vmid: number, days: number, more: Partial<StoredVolume> = {}): StoredVolume => ({
  ...{ volid: `backups:backup/vzdump-lxc-${vmid}-${days}.tar.zst`, content: 'backup', vmid, size: 2 * GIB },
  ...{ at: NOW / 1000 - days * 86_400, protected: false, ...more },
});

describe('storage space', () => {
  let world: World | undefined;

  test('lists what holds a pool, the largest first, and what of it could go', async () => {
    const world = fourNodes();
    world.contents = {
      'ovh3/local-zfs': [disk(103, 8), disk(117, 50), disk(200, 80), disk(200, 30, 4), disk(130, 20)],
    };
    world.disksOn = { 117: ['ovh2', 'ovh3'] };
    const card = await answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world);
    expect(card.title).toBe('Storage 54 % full: local-zfs on ovh3, 412 GiB free');
    expect(card.table?.rows).toEqual([
      ['up to 80 GiB', 'Disks of 200 win', ''],
      ['up to 50 GiB', 'Old copy of 117 wiki', 'unknown'],
      ['up to 30 GiB', 'Unused disk of 200 win', 'unknown'],
      ['up to 20 GiB', 'Disks of 130, which no longer exists', 'unknown'],
      ['up to 8 GiB', 'Replica of 103 robotoff', ''],
    ]);
    expect(card.code?.[0]).not.toContain('subvol-130-disk-0');
    expect(card.code?.[0]).not.toContain('subvol-103');
    // A guest may have run from its copy until that node failed.
    expect(card.code?.[0]).toMatch(
      /written .*pvesm path local-zfs:subvol-117-disk-0 .* keep it.*\ngrep .* pvesm free local-zfs:subvol-117-disk-0/,
    );
  });

  test('never offers a copy that may be the only good one', async () => {
    const world = fourNodes();
    world.contents = { 'ovh3/local-zfs': [disk(117, 50)] };
    const look = async () => {
      const { code, table } = await answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world);
      return [table?.rows[0]?.[1], code];
    };
    const kept = ['Copy of 117 wiki. Keep it: it may be the only good one', undefined];
    world.disksOn = { 117: ['ovh3'] };
    expect(await look()).toEqual(kept);
    world.disksOn = { 117: ['ovh2', 'ovh3'] };
    world.guests[2] = { ...world.guests[2]!, status: 'stopped' };
    expect(await look()).toEqual([
      expect.stringMatching(/after a failover or restore, when it may be newer/),
      undefined,
    ]);
    world.guests[2] = { ...world.guests[2]!, status: 'running' };
    world.nodes[1] = { ...world.nodes[1]!, online: false };
    expect(await look()).toEqual(kept);
  });

  describe('a disk with a number that no guest has', () => {
    const { volid } = disk(999, 2);
    const volumes = [{ key: 'mp0', storage: 'local-zfs', volid, replicate: true }];
    const setup = { protection: false, onboot: true, unprivileged: true, description: '', networks: [], digest: '' };
    const shown = (user: Partial<FakeGuest>, world = fourNodes(), sees = (_vmid: number) => true) => {
      world.contents = { 'ovh1/local-zfs': [disk(999, 2)] };
      world.guests.push({ vmid: 106, name: 'user', node: 'ovh1', ...user });
      return answerOf('storage space', { node: 'ovh1', storage: 'local-zfs' }, world, { sees });
    };

    test.each<[string, Partial<FakeGuest>]>([
      ['a mount point', { volumes }],
      ['an unused disk', { volumes: [{ ...volumes[0]!, key: 'unused0' }] }],
      ['a pending disk', { next: { ...setup, volumes } }],
      ['a template', { volumes, template: true }],
      ['a guest of another node', { volumes, node: 'ovh4' }],
      ['the base of a linked clone', { volumes: [{ ...volumes[0]!, volid: `${volid}/subvol-106-disk-0` }] }],
      ['a bind mount', { volumes: [{ key: 'mp0', volid: '/rpool/data/subvol-999-disk-0/www', replicate: false }] }],
    ])('is not offered when it is named by %s', async (_how, user) => {
      const { code, table } = await shown(user);
      expect([table?.rows, code]).toEqual([[['up to 2 GiB', 'subvol-999-disk-0, used by 106 user', '']], undefined]);
    });

    test('is not said to be used by a guest that has its namesake on another pool', async () => {
      const { table } = await shown({
        volumes: [{ ...volumes[0]!, storage: 'tank', volid: 'tank:subvol-999-disk-0' }],
      });
      expect(table?.rows).toEqual([['up to 2 GiB', 'Disks of 999, which no longer exists', 'unknown']]);
    });

    test('is not offered when a snapshot of a hidden guest names it', async () => {
      const { code, table } = await shown(
        {},
        { ...fourNodes(), snapshotVolumes: { 106: volumes } },
        (id) => id !== 106,
      );
      expect([table?.rows[0]?.[1], code]).toEqual([
        'subvol-999-disk-0, used by a guest that you may not see',
        undefined,
      ]);
    });

    test('is not offered while a configuration cannot be read, and the card says why', async () => {
      const off = withNodesOff(fourNodes(), 'ovh2');
      const blind = { ...fourNodes(), permissions: { '/pool/web': ['VM.Audit'] } };
      const cards = [await shown({}, off), await shown({}, blind)];
      expect(cards.map(({ code, lines }) => [code, lines?.[0]])).toEqual([
        [undefined, expect.stringContaining('the configuration of 117 wiki cannot be read: ovh2 is offline')],
        [undefined, expect.stringContaining('may not see every guest')],
      ]);
    });
  });

  test('says of a disk that a failed move left that its guest does not use it, and offers none while it moves', async () => {
    const world = fourNodes();
    world.contents = { 'ovh3/local-zfs': [disk(117, 50, 1)] };
    const look = () => answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world);
    expect((await look()).table?.rows[0]?.[1]).toContain('a failed move left it: the guest uses its disks on ovh2');
    world.contents = { 'ovh3/local-zfs': [disk(117, 50)] };
    world.guests[2] = { ...world.guests[2]!, lock: 'migrate' };
    expect((await look()).table?.rows).toEqual([['up to 50 GiB', 'Copy of 117 wiki, which is being moved', '']]);
  });

  test('never offers disks that may be of another cluster on the same storage', async () => {
    const world = fourNodes();
    world.contents = { 'ovh1/backups': [{ ...disk(130, 20), volid: 'backups:130/vm-130-disk-0.raw' }] };
    const { code, table } = await answerOf('storage space', { node: 'ovh1', storage: 'backups' }, world);
    expect(table?.rows[0]?.[1]).toContain('Disks of 130, which is not in this cluster. Keep them');
    expect(code).toBeUndefined();
  });

  test('of old backups at least the newest three and the protected ones stay', async () => {
    const world = fourNodes();
    const days = [40, 50, 60, 70, 80, 90];
    world.contents = { 'ovh1/backups': days.map((each) => archive(110, each, { protected: each === 80 })) };
    const card = await answerOf('storage space', { node: 'ovh1', storage: 'backups' }, world);
    expect(card.code).toEqual([
      'pvesm free backups:backup/vzdump-lxc-110-70.tar.zst\npvesm free backups:backup/vzdump-lxc-110-90.tar.zst',
    ]);
  });

  test('asks for more room only where it is tight, and shows no empty table', async () => {
    const world = fourNodes();
    world.contents = { 'ovh3/local-zfs': [] };
    const ask = () => answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world);
    const empty = await ask();
    expect(empty).toMatchObject({ tone: 'plain', lines: ['The bot sees no disks, backups or templates there.'] });
    expect(empty.table).toBeUndefined();
    world.contents = { 'ovh3/local-zfs': [disk(200, 80)] };
    expect((await ask()).lines).toEqual(['Nothing here is clearly safe to delete.']);
  });

  test.each([
    ['that has disks and reports nothing used may have failed', 100, [disk(200, 80)], 'warning'],
    ['without disks is just empty', 100, [], 'plain'],
    ['with figures works', 90, [disk(200, 80)], 'plain'],
  ])('a thin pool %s', async (_, free, disks, tone) => {
    const world = fourNodes();
    const thin = { type: 'lvmthin', free: free * GIB, total: 100 * GIB };
    world.storages['ovh3'] = world.storages['ovh3']!.map((one) => (one.id === 'local-zfs' ? { ...one, ...thin } : one));
    world.contents = { 'ovh3/local-zfs': disks };
    const card = await answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world);
    expect([card.tone, JSON.stringify(card.lines).includes('system show san')]).toEqual([tone, tone === 'warning']);
  });

  test('with SSH access, says what snapshots hold and offers to delete the largest', async () => {
    const world = fourNodes();
    const snapshots = [zfsSnapshot('before-upgrade', 900, { used: 3 * GIB }), zfsSnapshot('autodaily1', 20)];
    const nodes = fakeNodes(['ovh1'], {
      zfsSnapshots: async (_node, vmid) => zfsOf(vmid === 103 ? snapshots : [], vmid),
    });
    const card = await answerOf('storage space', { node: 'ovh1', storage: 'local-zfs' }, world, { nodes });
    expect(card.table?.rows).toContainEqual(['at least 3.1 GiB', '2 snapshots of 103 robotoff', 'yes']);
    expect(card).toMatchObject({
      offers: [{ command: 'snapshot delete', options: { vmid: '103', snapshot: 'before-upgrade' } }],
    });
  });

  test('lists every storage, a shared one once, and says which are unknown', async () => {
    const cluster = fourNodes();
    const one = (id: string, parts: object) => ({
      id,
      type: 'dir',
      content: [],
      shared: false,
      active: true,
      ...parts,
    });
    const nas = one('nas', { shared: true, free: 50 * GIB, total: 100 * GIB });
    cluster.storages = {
      ovh1: [one('local', { free: 80 * GIB, total: 100 * GIB }), nas, one('old', { active: false, disabled: true })],
      ovh2: [one('local', { total: 100 * GIB }), nas],
      ovh3: [{ ...nas, active: false }],
    };
    cluster.nodes = cluster.nodes.map((node) => ({ ...node, online: node.name !== 'ovh4' }));
    const card = await answerOf('storage space', {}, cluster);
    expect(card.table?.rows).toEqual([
      ['nas on ovh3', 'NOT ACTIVE', ''],
      ['nas', '50 % full', '50 GiB'],
      ['local on ovh1', '20 % full', '80 GiB'],
      ['local on ovh2', 'of unknown size', ''],
    ]);
    expect(card).toMatchObject({ tone: 'warning', lines: ['The storages of ovh4 are unknown: it is unreachable.'] });
    const ofNode = await answerOf('storage space', { node: 'ovh1' }, cluster);
    expect(ofNode).toMatchObject({ tone: 'plain', title: 'Storage 50 % full: nas, 50 GiB free, the fullest of 2' });
  });

  test('df shows how full each storage is, leads to the fullest, and corrects a wrong name', async () => {
    world = await openTestWorld();
    world.simulator.world.fill('ovh2', 'local-zfs', 10 * GIB);
    await world.vera.says('df');
    await world.vera.reads('Storage 99 % full: local-zfs on ovh2', 'local-zfs on ovh3', 'backups');
    await world.vera.clicks('Show what fills local-zfs on ovh2');
    const full = await world.vera.reads('Storage 99 % full: local-zfs on ovh2', 'Disks of');
    expect(full).toContain('Disks of 104 mongodb');
    expect(full).toContain('Next: move a guest to another storage, or add space.');
    await world.vera.says('storage space ovh2 tank');
    expect(await world.vera.reads('There is no tank on ovh2')).toContain('storage:local-zfs');
  });

  test('the card of a storage that is nearly full leads there', async () => {
    world = await openTestWorld({ watch: true });
    await world.polls();
    world.simulator.world.fill('ovh2', 'local-zfs', 10 * GIB);
    world.clock.passes(600_000);
    await world.polls();
    await world.vera.clicks('Show what fills local-zfs');
    await world.vera.reads('Storage 99 % full: local-zfs on ovh2', 'Disks of 104 mongodb');
  });

  test('its buttons ask for the command as if it were typed', async () => {
    world = await openTestWorld({ ssh: true });
    const guest = world.guest(120)!;
    await world.oscar.says('snapshot create 120 before-upgrade');
    await world.oscar.runsIt('before-upgrade');
    await world.becomes('done', 'snapshot create');
    await world.oscar.says(`storage space ${guest.node} local-zfs`);
    await world.oscar.clicks('Delete before-upgrade of 120 staging');
    await world.oscar.reads('elete snapshot before-upgrade');
    expect((await world.request('snapshot delete')).plan.target.vmid).toBe(120);
  });
});

test('a disk with a free number that a running guest uses is not offered for deleting', async () => {
  const world = await openQuietWorld({ ssh: false });
  const volid = 'local-zfs:subvol-999-disk-0';
  const { volumes } = world.simulator.world;
  volumes.push({ ...volumes.find(({ vmid }) => vmid === 120)!, volid, vmid: 999 });
  await world.vera.says('storage space ovh4 local-zfs');
  await world.vera.reads(`${volid} may be the only copy`);
  world.guest(120)!.config['mp0'] = `${volid},mp=/data,size=2G`;
  await world.vera.says('storage space ovh4 local-zfs');
  const card = await world.vera.reads('used by 120 staging');
  expect(card).not.toContain('pvesm free');
});
