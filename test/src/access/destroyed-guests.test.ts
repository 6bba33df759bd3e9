import { expect, test } from 'vitest';
import { findDestroyedGuests } from '../../../src/access/destroyed-guests.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
import { backup, fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

/** Twelve guests are gone. The newest backup is that of 130, which was called crm130. */
async function search(wanted: string, more: Partial<Backup>) {
  const world = fourNodes();
  const volidOf = (vmid: number) => `backups:backup/vzdump-lxc-${vmid}-2026_11_15-02_02_11.tar.zst`;
  const vmids = Array.from({ length: 12 }, (_, index) => 130 + index);
  world.backups = vmids.map((vmid) => backup(vmid, vmid, { volid: volidOf(vmid), notes: 'nightly', ...more }));
  world.archived = Object.fromEntries(vmids.map((vmid) => [volidOf(vmid), { name: `crm${vmid}`, tags: [] }]));
  const found = await findDestroyedGuests(fakeView(world), ['ovh1'], wanted, undefined);
  return [found.map(({ vmid }) => vmid), world.asked.filter((method) => method === 'backupGuest').length];
}

test.each<[string, string, Partial<Backup>, number[], number]>([
  ['a name that the notes lack is found in the backup', 'CRM132', {}, [132], 10],
  ['a misspelt name opens only ten backups', 'crn', {}, [], 10],
  ['an older guest is found by its number', '141', {}, [141], 1],
  ['an unknown number opens none', '199', {}, [], 0],
  ['the backups of another cluster are not searched', 'crm132', { owner: 'another-cluster' }, [], 0],
])('%s', async (_, wanted, more, vmids, opened) => {
  expect(await search(wanted, more)).toEqual([vmids, opened]);
});
