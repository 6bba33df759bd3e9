import { expect, test } from 'vitest';
import { guestsFrom } from '../../../../adapters/proxmox/guests.ts';
import { haManagerFrom } from '../../../../adapters/proxmox/ha.ts';
import { HaStatusAnswer, ResourcesAnswer, TaskStatus } from '../../../../src/core/pve/answers/for-commands.ts';
import { remainingGuests } from '../../../../src/core/pve/remaining-guests.ts';
import { failedBackupsIn } from '../../../../src/monitoring/detectors/backup-server/damage.ts';
import { hasDiskFailed, readPoolDisks } from '../../../../src/monitoring/systems/zfs-pools/disks.ts';
import { gravestPoolFinding } from '../../../../src/monitoring/systems/zfs-pools/findings.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import { createTask } from '../../../support/commands/killed-create.ts';
import { DetectorDriver, gistOf } from '../../monitoring/detector-driver.ts';

/** test/fuzz/input/unknown-words.test.ts asks the whole bot. These are the places that no typed line reaches at once. */

test.each([{ status: 'dozing' }, { status: 'constructor' }, { type: 'microvm' }, { node: null }])(
  'the alert of a halted VM stays open while its row has %o, and ends when it runs',
  (odd) => {
    const watch = new DetectorDriver();
    const halted = { status: 'io-error' };
    const news = [halted, halted, odd, odd, odd, {}].map((fields, n) => {
      const vm = { type: 'qemu', vmid: 200, name: 'win', node: 'ovh1', status: 'running', ...fields };
      const rows = [{ type: 'node', node: 'ovh1', status: 'online' }, vm];
      return gistOf(watch.sees('/cluster/resources', rows, 1_795_221_000 + n * 60));
    });
    expect(news[1]).toEqual(['guest-down error opens']);
    expect(news.slice(2, 5).flat().join()).not.toMatch(/ends/);
    expect(news[5]).toContain('guest-up info ends');
  },
);

test('a task in an unknown state has not ended well, whatever its exit status says', () => {
  expect(TaskStatus.safeParse({ status: 'suspended', exitstatus: 'OK' }).success).toBe(false);
});

test('a stopped guest in an unknown state of HA keeps its node from counting as empty', () => {
  const guests = guestsFrom(
    ResourcesAnswer.parse([
      { type: 'node', node: 'ovh1', status: 'online' },
      { type: 'lxc', vmid: 103, node: 'ovh1', status: 'stopped' },
    ]),
  );
  const remaining = (crmState: string) =>
    remainingGuests(guests, [{ sid: 'ct:103', node: 'ovh1', requested: 'stopped', crmState }]);
  expect(remaining('stopped')).toEqual([]);
  expect(remaining('handover')).toMatchObject([{ because: 'ha-unknown' }]);
});

test('a disk of a pool in an unknown state is not sound', () => {
  const disks = ['ONLINE', 'AVAIL', 'DRAINING'].map((state) => ({ name: '/dev/sda', state }));
  expect(readPoolDisks(disks, '').map(hasDiskFailed)).toEqual([false, false, true]);
  const pool = { node: 'ovh1', name: 'tank', health: 'DEGRADED', scan: '', disks: readPoolDisks(disks.slice(2), '') };
  expect(gravestPoolFinding(pool)?.title).toBe('ZFS pool DEGRADED: tank on ovh1, sda is DRAINING');
});

test('an unknown result of a verification does not clear a backup', () => {
  const rows = ['ok', 'partial'].map((state) => ({
    'backup-type': 'ct',
    'backup-id': '103',
    'backup-time': 1_795_221_000,
    verification: { state, upid: state },
  }));
  expect(failedBackupsIn('', rows)).toMatchObject([{ upid: 'partial' }]);
});

test('9.3 says that a maintenance is asked for before it has begun', () => {
  const rows = [{}, { 'maintenance-requested': 1 }, { 'maintenance-request-queued': 1 }].map((flags, n) => ({
    type: 'lrm',
    node: `ovh${n}`,
    status: `ovh${n} (active, watchdog active, Tue Dec 22 19:28:03 2026)`,
    ...flags,
  }));
  const { nodes } = haManagerFrom(HaStatusAnswer.parse(rows));
  expect(nodes.map(({ maintenance }) => maintenance)).toEqual([undefined, 'requested', 'queued']);
});

test('stopping a task of an unknown type warns that its remains are unknown', async () => {
  const task = { ...createTask(103, 'vzconvert'), exit: undefined };
  const world = Object.assign(fourNodes(), { tasks: [task] });
  const { risks } = await planOf('task stop', { id: task.upid }, world, { nodes: nodesAllowing('task.stop') });
  expect(risks).toMatchObject([{ code: 'half-written', says: expect.stringContaining('does not know') }]);
});
