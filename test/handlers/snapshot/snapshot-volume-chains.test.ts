import { describe, expect, test } from 'vitest';
import { findSnapshotWork } from '../../../handlers/snapshot/schedule/due-work.ts';
import { answerOf, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { NOW, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { around, contextOf, type Given, scenarioWith, storage, world } from '../../support/commands/scenario.ts';
import { san, vmOnSan } from './qcow2-guests.ts';
import { everyone, HOUR, scheduledSnapshot } from './schedule/scheduled-guests.ts';

describe('a rollback', () => {
  const older = { vmid: '301', snapshot: 'older' };
  const twoSnapshots = world({ snapshots: { 301: [snapshot('older', 5), snapshot('newer', 2)] } });
  const site = (...given: Given[]) => scenarioWith(vmOnSan(301), twoSnapshots, ...given).world;
  const listed = async (...given: Given[]) =>
    (await answerOf('snapshot list', { vmid: '301' }, site(...given))).facts?.find(({ label }) => label === 'Rollback');

  test.each([
    ['lvm', true, 'a storage with volume chains'],
    ['nfs', true, 'a storage with volume chains'],
    ['zfs', undefined, 'ZFS'],
  ] as const)('on %s with volume chains %s goes only to the newest snapshot', async (type, hasVolumeChains, cause) => {
    const place = san(500, { type, hasVolumeChains });
    expect((await listed(place))?.value).toBe(`only to newer: its disks are on ${cause}`);
    expect((await refusalOf('snapshot rollback', older, site(place))).why).toContain(`are on ${cause}, which goes`);
  });

  const elsewhere = { scsi0: 'ceph:vm-301-disk-0', ide2: 'san:iso/a.iso,media=cdrom', unused0: 'san:301/old.qcow2' };

  test.each<[string, ...Given[]]>([
    ['qcow2 images without volume chains', san(500, { type: 'nfs', hasVolumeChains: undefined })],
    [
      'no disk in use on volume chains',
      san(500, { type: 'nfs' }),
      storage('ceph', { type: 'rbd' }),
      vmOnSan(301, elsewhere),
    ],
  ])('of a VM with %s goes to any snapshot', async (_name, ...given) => {
    expect((await listed(...given))?.value).toBe('to any of them');
    expect((await planOf('snapshot rollback', older, site(...given))).steps[0]?.name).toBe('rollback');
  });

  test('with volume chains deletes the scheduled snapshots that are in its way', async () => {
    const snapshots = { 301: [snapshot('older', 5), scheduledSnapshot('hourly', NOW / 1000 - HOUR)] };
    const plan = await planOf('snapshot rollback', older, site(san(500), world({ snapshots })));
    expect(plan.steps.map(({ probe }) => probe.kind).slice(0, 2)).toEqual(['snapshot-gone', 'snapshot-rolled-back']);
    expect(dangerCodes(plan)).toContain('scheduled-snapshots-lost');
  });
});

describe('the schedule', () => {
  const keep = { hourly: 36 * HOUR, daily: 120 * HOUR };
  const defaults = { ...everyone, snapshots: [{ vmids: [], tags: ['many'], keep }] };
  const site = (...given: Given[]) =>
    scenarioWith(vmOnSan(301), vmOnSan(302, {}, 'ovh2'), around({ defaults }), ...given);
  const SKIPPED = 'a snapshot reserves 200 GiB on san, and less than a fifth would stay free';
  const pending = around({ reserved: ['snapshot-class/off/302/hourly', 'snapshot-class/off/302/daily'] });

  // biome-ignore format: this is a table
  test.each<[string, number[], string[], ...Given[]]>([
    ['takes all that leave a fifth of thick LVM free', [2, 2], [], san(1000)],
    ['skips only the one that would not', [2, 1], [`VM 302 g302: ${SKIPPED}`], san(999)],
    ['skips every guest on a tight storage', [], [`VM 301 g301: ${SKIPPED}`, `VM 302 g302: ${SKIPPED}`], san(399)],
    ['counts what another plan is about to take', [1], [`VM 301 g301: ${SKIPPED}`], san(800), pending],
    ['counts the local storages of two nodes apart', [2, 2], [], san(600, { shared: false })],
    ['does not take unknown space for enough', [], Array(2).fill(expect.stringContaining('unknown')), san(undefined)],
    ['goes on where a snapshot reserves nothing', [2, 2], [], san(10, { type: 'nfs' })],
  ])('%s', async (_name, created, skipped, ...given) => {
    const context = contextOf(site(...given));
    const work = await findSnapshotWork(await context.reader.guests(), context as never);
    expect(work.guests.map(({ make }) => make.length)).toEqual(created);
    expect(work.skipped).toEqual(skipped.map((says) => ({ says, lasting: true })));
  });

  test('still deletes expired snapshots from a storage that is too full for new ones', async () => {
    const old = [50, 40].map((hours) => scheduledSnapshot('hourly', NOW / 1000 - hours * HOUR));
    const plan = await planOf('snapshot keep', {}, site(san(0), world({ snapshots: { 301: old } })).world, {
      defaults,
    });
    expect(plan.title).toBe('Scheduled snapshots: create 0, delete 1');
    expect(plan.risks).toEqual([]);
  });
});
