import { describe, expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes, job, snapshot } from '../../support/commands/fake-cluster-reader.ts';

/** 110 is stopped on ovh1; `disksOn` are the nodes that have its disks. */
function moved(disksOn: readonly string[], ...off: readonly string[]) {
  const world = fourNodes();
  world.jobs = [job('110-0', 'ovh1', 'ovh3')];
  world.disksOn = { 110: disksOn };
  world.snapshots[110] = [snapshot('v1', 5)];
  world.nodes = world.nodes.map((node) => (off.includes(node.name) ? { ...node, online: false } : node));
  return world;
}
const removing = (world: ReturnType<typeof moved>) => refusalOf('replication remove', { job: '110-0' }, world);

describe('a container whose disks are not on its node', () => {
  test('keeps the replication job whose copy is all there is, and the way back to it is named', async () => {
    const refusal = await removing(moved(['ovh3']));
    expect(refusal.what).toBe('Replication job 110-0 was not removed');
    expect(refusal.why).toContain('is not on ovh1. ovh3 has a copy');
    expect(refusal.next).toBe('{root}ct recover vmid:110 target:ovh3');
  });

  test('is brought back by recover, where HA manages it', async () => {
    const world = moved(['ovh3']);
    world.services = [{ sid: 'ct:110', node: 'ovh1', crmState: 'error', state: 'error' }];
    const { next } = await refusalOf('ct start', { vmid: '110' }, world);
    expect(next).toBe('{root}ct recover vmid:110 target:ovh3');
  });

  test('waits for the node that is unreachable and alone has them', async () => {
    const world = moved([], 'ovh2');
    const refusal = await refusalOf('ct destroy', { vmid: '110' }, world);
    expect(refusal.why).toContain('Only ovh2, now unreachable, can have it');
    expect(refusal.next).toBe('bring ovh2 back, and delete nothing there');
  });

  test('keeps its snapshots', async () => {
    const refusal = await refusalOf('snapshot delete', { vmid: '110', snapshot: 'v1' }, moved(['ovh3']));
    expect(refusal.why).toContain('ovh3 has a copy');
  });

  test('can be destroyed once they are on no node at all', async () => {
    expect((await planOf('ct destroy', { vmid: '110' }, moved([]))).steps).toHaveLength(2);
  });

  test('is not suspected where the token may not see disks', async () => {
    const world = moved([]);
    world.permissions = { '/': ['Sys.Audit', 'VM.Audit', 'VM.Snapshot', 'Datastore.Audit'] };
    expect((await planOf('snapshot delete', { vmid: '110', snapshot: 'v1' }, world)).steps).toHaveLength(1);
  });
});

test('the copy of a container whose node is unreachable is not deleted', async () => {
  const refusal = await removing(moved(['ovh1', 'ovh3'], 'ovh1'));
  expect(refusal.why).toBe('ovh1 is unreachable, so the copy on ovh3 may be all that is left of CT 110 metabase');
});

describe('a guest with a disk of another number', () => {
  const OWN = 'local-zfs:subvol-110-disk-0,size=8G';
  const FOREIGN = 'local-zfs:subvol-9999-disk-0,size=8G';
  function withDisks(config: Record<string, string>, disksOn = ['ovh1', 'ovh3']) {
    const world = moved(disksOn);
    const { volumes } = parseGuestSetup(config);
    return { ...world, guests: world.guests.map((guest) => (guest.vmid === 110 ? { ...guest, volumes } : guest)) };
  }

  test.each([
    ['ct start', { vmid: '110' }],
    ['backup run', { vmid: '110', storage: 'backups' }],
    ['replication renew', { job: '110-0' }],
    ['replication remove', { job: '110-0' }],
  ])('gets its plan for %s', async (command, options) => {
    for (const config of [{ rootfs: OWN, mp0: `${FOREIGN},mp=/srv` }, { rootfs: FOREIGN }] as Record<string, string>[])
      expect((await planOf(command, options, withDisks(config))).steps).not.toEqual([]);
  });

  test.each<[string, Record<string, string>]>([
    ['its own disk', { rootfs: OWN, mp0: `${FOREIGN},mp=/srv` }],
    ['a linked clone’s disk', { rootfs: 'local-zfs:basevol-900-disk-0/subvol-110-disk-0,size=8G' }],
    ['an unused disk, if it has no other of its own', { rootfs: FOREIGN, unused0: 'local-zfs:subvol-110-disk-0' }],
  ])('keeps the last copy of %s', async (_, config) => {
    const { why } = await removing(withDisks(config, ['ovh3']));
    expect(why).toMatch(/subvol-110-disk-0 .*not on ovh1/);
    expect(why).not.toContain('9999');
  });
});

describe('a stopped guest whose storage is disabled', () => {
  const withStorage = (parts: object) => {
    const world = moved([]);
    const storages = Object.entries(world.storages).map(([node, all]) => [
      node,
      all.map((one) => (one.id === 'local-zfs' ? { ...one, active: false, disabled: true, ...parts } : one)),
    ]);
    return { ...world, storages: Object.fromEntries(storages) };
  };

  test.each([
    ['ct start', { vmid: '110' }],
    ['ct recover', { vmid: '110' }],
    ['ct destroy', { vmid: '110' }],
    ['replication remove', { job: '110-0' }],
  ])('has not lost its disks, and %s says to enable it', async (command, options) => {
    const { why, next } = await refusalOf(command, options, withStorage({ isSwitchedOff: true }));
    expect([why, next]).toEqual([
      expect.stringContaining('local-zfs is disabled'),
      expect.stringMatching(/^enable .*ask again$/),
    ]);
  });

  test('still lacks its disks where that storage is meant for other nodes', async () => {
    expect((await refusalOf('ct start', { vmid: '110' }, withStorage({}))).why).toContain('is not on ovh1');
  });
});
