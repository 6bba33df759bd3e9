import { expect, test } from 'vitest';
import { summaryOfGuest, withBlockedDisks } from '../../../handlers/guest/open-alerts.ts';
import { ONE_GUEST } from '../../../src/core/alerts/subjects.ts';
import { withOpenAlerts } from '../../../src/core/alerts/summary.ts';
import { noAlerts } from '../../support/commands/call-command.ts';

const guest = {
  vmid: 100,
  node: 'a',
  volumes: [
    { key: 'scsi0', storage: 'system', volid: 'system:vm-100-disk-0' },
    { key: 'scsi1', storage: 'data', volid: 'data:vm-100-disk-1' },
    { key: 'unused0', storage: 'old', volid: 'old:vm-100-disk-2' },
    { key: 'ide2', storage: 'isos', volid: 'isos:iso/debian.iso' },
  ],
};
const full = (storage: string, node?: string) => ({ kind: 'storage-full', node, facts: { storage } });
const missedBy = (node: string, severity: string) => ({
  kind: 'storage-offline',
  severity,
  facts: { storage: 'data', nodes: [node] },
});

// biome-ignore format: one case on each line
test.each<[string, object | undefined, string[], string]>([
  ['nothing', undefined, [], 'good'],
  ['a full storage under its second disk', full('data', 'a'), [], 'warning'],
  ['a full shared storage', full('data'), [], 'warning'],
  ['a storage that is not available', { ...full('system', 'a'), kind: 'storage-offline' }, [], 'warning'],
  ['shared LVM that its node misses', missedBy('a', 'critical'), [], 'warning'],
  ['shared LVM that only another node misses', missedBy('b', 'critical'), [], 'good'],
  ['a share that another node misses, whose alert is an error because it is full', missedBy('b', 'warning'), [], 'warning'],
  ['a full storage of the same name on another node', full('data', 'b'), [], 'good'],
  ['a full storage that holds only an unused disk', full('old', 'a'), [], 'good'],
  ['a full storage that holds only its CD', full('isos', 'a'), [], 'good'],
  ['another guest’s backup, which failed on its storage', { ...full('data', 'a'), kind: 'backup-failed' }, [], 'good'],
  ['an error that names it', { kind: 'san-trouble', guests: [{ vmid: 99 }, { vmid: 100 }] }, [], 'warning'],
  ['a Ceph that blocks its disks', undefined, ['data'], 'warning'],
  ['its thin pool, which has stopped', undefined, ['a/data'], 'warning'],
  ['a stopped thin pool on another node', undefined, ['b/data'], 'good'],
  ['a stopped thin pool that it does not use', undefined, ['a/other'], 'good'],
])('the card of a running guest beside %s', async (_, wrong, blockedStorages, tone) => {
  const news = [{ incident: 'x', phase: 'opens', severity: 'error', title: 'x', ...wrong }];
  const alerts = {
    ...noAlerts,
    systems: async () => [{ troubles: [{ blockedStorages }] }],
    list: async () => (wrong ? [{ id: 'abcde', cluster: 'home', key: 'x', state: 'open', severity: 'error', news }] : []),
  };
  const context = { reader: { name: 'home' }, alerts, root: '/pve ', clock: { now: () => 0 } } as never;
  const own = { title: 'running', tone: 'good', summary: summaryOfGuest(guest as never) } as const;
  const card = await withOpenAlerts(await withBlockedDisks(own, guest as never, context), ONE_GUEST, 'home', context);
  expect(card.tone).toBe(tone);
});
