import { expect, test } from 'vitest';
import { findDestroyedGuests } from '../../../src/access/destroyed-guests.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
import { backup, fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../support/commands/outcomes.ts';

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

const [NO_KEY, ENCRYPTED] = ['missing key - manifest was created with key 64:d3', { isEncrypted: true } as const];

// biome-ignore format: this is a table
test.each<[string, string | undefined, Backup, string, RegExp]>([
  ['is said of a guest whose backup lacks its key', '130', backup(130, 1), NO_KEY, /encrypted backups, but not their key/],
  ['is said of any number, which gives no hidden guest away', '199', backup(130, 1, ENCRYPTED), NO_KEY, /but not their key/],
  ['is not said of a backup that fails otherwise', '130', backup(130, 1, ENCRYPTED), 'timeout', /^$/],
  ['is not looked for in backups that are not encrypted', '199', backup(130, 1), NO_KEY, /^$/],
  ['is not looked for in those of guests that exist', '199', backup(103, 1, ENCRYPTED), NO_KEY, /^$/],
  ['does not fail a list of all', undefined, backup(130, 1, ENCRYPTED), NO_KEY, /^$/],
])('that a key is missing %s', async (_, wanted, only, backupGuest, expected) => {
  const view = fakeView({ ...fourNodes(), backups: [only], broken: { backupGuest } });
  const find = async () => (await findDestroyedGuests(view, ['ovh1'], wanted, undefined)).join();
  expect(await orRefusal(find, ({ why }) => why)).toMatch(expected);
});
