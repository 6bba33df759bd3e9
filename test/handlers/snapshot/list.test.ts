import { describe, expect, test } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { type Around, answerOf, defaults } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, GIB, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';

describe('snapshot list', () => {
  const list = (world: FakeWorld, vmid = '103', around: Around = {}) =>
    answerOf('snapshot list', { vmid }, world, { defaults: { ...defaults, snapshots: [] }, ...around });

  test('snapshot list shows the newest first, with its age, who made it and what it is for', async () => {
    const world = fourNodes();
    world.snapshots[103]!.push(snapshot('by-hand', 1, { description: 'before the weekend\nsecond line' }));
    const card = await list(world);
    expect(card.title).toBe('3 snapshots: CT 103 robotoff');
    expect(card.facts).toEqual([
      { label: 'Based on', value: 'by-hand' },
      { label: 'Rollback', value: 'only to by-hand: its disks are on ZFS' },
    ]);
    expect(card.table?.rows).toEqual([
      ['by-hand', '1 h', 'hand', 'before the weekend'],
      ['before-upgrade', '5 h', 'bascule', 'v2'],
      ['autodaily261114020001', '1 d 12 h', 'auto daily', ''],
    ]);
    expect(card.footer).toContain('With the node account');
  });

  test('half made ones stand out, memory is said, and a mark inside a longer word is none', async () => {
    const world = fourNodes();
    world.snapshots[200] = [
      snapshot('ram', 3, { memory: true, description: 'xbascule:r-1' }),
      snapshot('half', 2, { usable: false, at: 0 }),
    ];
    const card = await list(world, '200');
    expect(card).toMatchObject({ tone: 'warning', title: '2 snapshots, 1 UNUSABLE: VM 200 win' });
    expect(card.table?.rows).toEqual([
      ['half', 'unknown', 'hand', 'unusable: incomplete'],
      ['ram', '3 h', 'hand', 'with memory; xbascule:r-1'],
    ]);
  });

  test('off ZFS every one can be gone back to; where storages are hidden it says what it depends on', async () => {
    const world = fourNodes();
    const rollback = async () => (await list(world)).facts?.find(({ label }) => label === 'Rollback')?.value;
    world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, type: 'lvmthin' };
    expect(await rollback()).toBe('to any of them');
    world.broken.storages = 'no right';
    expect(await rollback()).toBe('if its disks are on ZFS, only to before-upgrade');
  });

  test('on ZFS one can go back to the newest that somebody made, and to what the schedule made since', async () => {
    const world = fourNodes();
    const rollback = async () => (await list(world)).facts?.find(({ label }) => label === 'Rollback')?.value;
    expect(await rollback()).toMatch(/^only to before-upgrade: /);
    world.snapshots[103]!.push(
      snapshot('bascule-hourly-20261115T1207', 1, { description: 'scheduled hourly\nbascule:r-2' }),
    );
    expect(await rollback()).toMatch(/^only to before-upgrade or a newer one: /);
  });

  test('a scheduled one says its class and until when it is kept, and what no rule keeps any more', async () => {
    const world = fourNodes();
    world.snapshots[103]!.push(
      snapshot('bascule-weekly-20261114T0507', 32, { description: 'scheduled weekly\nbascule:r-1' }),
      snapshot('bascule-hourly-20261115T1207', 1, { description: 'scheduled hourly\nbascule:r-2' }),
    );
    world.snapshots[103]!.sort((a, b) => a.at - b.at);
    const card = await list(world, '103', { defaults });
    expect(card.facts).toContainEqual({ label: 'Schedule keeps', value: 'hourly 1 d 12 h, daily 5 d' });
    expect(card.table?.columns).toEqual(['Name', 'Age', 'Made by', 'Kept until', 'Note']);
    expect(card.table?.rows).toEqual([
      ['bascule-hourly-20261115T1207', '1 h', 'schedule, hourly', '2026-11-17 01:02', ''],
      ['before-upgrade', '5 h', 'bascule', '', 'v2'],
      ['bascule-weekly-20261114T0507', '1 d 8 h', 'schedule, weekly', 'no rule keeps it', ''],
      ['autodaily261114020001', '1 d 12 h', 'auto daily', '', ''],
    ]);
  });

  test('with SSH, snapshot list shows the space that each snapshot uses, and those that Proxmox hides', async () => {
    const zfs = zfsOf([
      zfsSnapshot('autodaily261114020001', 36),
      zfsSnapshot('before-upgrade', 5, { used: 3 * GIB }),
      zfsSnapshot('__replicate_103-0_1794747600__', 0.05, { hidden: true }),
      zfsSnapshot('by-zfs', 2, { hidden: true, used: 2 * GIB }),
    ]);
    const nodes = fakeNodes(['ovh1'], { zfsSnapshots: async () => zfs });
    const card = await list(fourNodes(), '103', { nodes });
    expect(card.title).toBe('2 snapshots, 2 more that Proxmox does not show: CT 103 robotoff');
    expect(card.footer).toBeUndefined();
    expect(card.facts?.slice(1)).toEqual([
      {
        label: 'Rollback',
        value:
          'only to before-upgrade: its disks are on ZFS; not possible now: newer ones were made with zfs (by-zfs on rootfs)',
      },
      { label: 'Hidden from Proxmox', value: '1 replication (64 MiB), 1 made with zfs (2 GiB)' },
    ]);
    expect(card.table?.rows).toEqual([
      ['__replicate_103-0_1794747600__', '3 min', 'replication', '64 MiB', 'hidden; rootfs'],
      ['by-zfs', '2 h', 'made with zfs', '2 GiB', 'hidden; rootfs'],
      ['before-upgrade', '5 h', 'bascule', '3 GiB', 'v2'],
      ['autodaily261114020001', '1 d 12 h', 'auto daily', '64 MiB', ''],
    ]);
  });

  test('a node that does not answer takes nothing from the rest', async () => {
    const nodes = fakeNodes(['ovh1'], {
      zfsSnapshots: async () => fail('unavailable', { what: 'nothing', why: 'its host key changed', next: 'look' }),
    });
    const card = await list(fourNodes(), '103', { nodes });
    expect(card.table?.rows).toHaveLength(2);
    expect(card.facts).toContainEqual({ label: 'On the node', value: 'cannot be read: its host key changed' });
  });

  test('with a node that does not answer, nobody is told that there are none', async () => {
    const nodes = fakeNodes(['ovh1', 'ovh2', 'ovh3', 'ovh4'], {
      zfsSnapshots: async () => fail('unavailable', { what: 'nothing', why: 'it did not answer', next: 'look' }),
    });
    const card = await list(fourNodes(), '110', { nodes });
    expect(card.title).toBe('No snapshots in Proxmox, others unknown: CT 110 metabase');
  });

  test('without SSH, ZFS may have others, and the card says how to make one', async () => {
    expect(await list(fourNodes(), '110')).toMatchObject({
      title: 'No snapshots in Proxmox: CT 110 metabase',
      lines: ['Next: /pve snapshot create vmid:110 snapshot:before-upgrade'],
    });
  });
});
