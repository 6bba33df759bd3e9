import { expect, test } from 'vitest';
import type { BackupInventory } from '../../../../handlers/backup/inventory/all-backups.ts';
import { whyNoBackupToTest, whyStorageIsAway } from '../../../../handlers/schedules/backup-tests/testable.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';

const GUEST = { vmid: 103, node: 'a' } as Guest;
const inventory = (more: object) =>
  ({ backups: [], unread: [], silent: [], isListed: () => undefined, ...more }) as unknown as BackupInventory;

const job = (more = {}) => ({ enabled: true, storage: 'nas', vmids: [103], ...more });
const nas = (more = {}, node = 'a') => ({ node, storage: { id: 'nas', active: false, ...more } });
const SILENT = 'Storage nas does not answer at the time of the tests';

// biome-ignore format: one case on each line
test.each<[string, object[], object[], string | undefined]>([
  ['waits if the storage of its job is silent', [job()], [nas()], SILENT],
  ['waits if that storage is disabled', [job()], [nas({ disabled: true })], 'Storage nas is disabled at the time of the tests'],
  ['waits although a storage without its job answers', [job()], [nas({ id: 'usb', active: true }), nas()], SILENT],
  ['waits for a shared storage that another node lists', [job()], [nas({ shared: true }, 'b')], SILENT],
  ['does not wait for the local storage of another node', [job()], [nas({}, 'b')], undefined],
  ['does not wait if one of its storages answers', [job(), job({ storage: 'usb' })], [nas(), nas({ id: 'usb', active: true })], undefined],
  ['does not wait for the storage of a disabled job', [job({ enabled: false })], [nas()], undefined],
  ['does not wait for the storage of other guests', [job({ vmids: [104] })], [nas()], undefined],
])('the test of a guest %s', (_, jobs, places, why) => {
  expect(whyStorageIsAway(GUEST, inventory({ jobs, places: new Map(places.entries()) }))).toBe(why);
});

const backup = (more = {}) => ({ vmid: 103, storage: 'nas', at: 1, ...more });

// biome-ignore format: one case on each line
test.each<[string, object, string | undefined]>([
  ['is tested if one of its backups may be intact', { backups: [backup({ at: 0 }), backup()] }, undefined],
  ['is not tested if none may be', { backups: [backup({ at: 0 })] }, 'All its backups are damaged'],
  ['is not tested from the backup of another guest', { backups: [backup({ vmid: 104 })] }, 'No backup was found'],
  ['is not tested from that of another owner of its number', { backups: [backup({ owner: 'unknown' })] }, 'No backup was found'],
  ['is not tested from backups that Proxmox hides', { backups: [backup()], isListed: () => false }, 'The bot may not read its backups'],
  ['may have a backup on a storage that was not read', { unread: ['nas: refused'] }, 'No backup was found, but not all storages could be read (nas: refused)'],
  ['may have a backup on a silent storage', { silent: [{ id: 'nas' }] }, 'No backup was found, but nas is unreachable'],
])('a guest %s', (_, more, why) => {
  expect(whyNoBackupToTest(GUEST, inventory(more))).toBe(why);
});
