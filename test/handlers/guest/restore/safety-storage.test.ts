import { expect, test } from 'vitest';
import type { InPlaceIntent } from '../../../../handlers/guest/restore/intent.ts';
import { makeCheckedPlan } from '../../../../src/core/changes/checked-plan.ts';
import type { Backup, Storage } from '../../../../src/core/cluster/cluster.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { commandNamed, parse } from '../../../support/commands/call-command.ts';
import { backup, backupJob, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import {
  all,
  answering,
  contextOf,
  disks,
  type Given,
  scenarioWith,
  storage,
  world,
} from '../../../support/commands/scenario.ts';
import { VOLID } from './in-place-plans.ts';

/** CT 110 has a disk of 8 GiB. The root disk of its node has 90 GiB, of which 40 are free. */

const source = (traits: Partial<Backup> = {}) => world({ backups: [backup(110, 11, { volid: VOLID, ...traits })] });
const onServer = storage('backups', { type: 'pbs' });
const spare = (parts: Partial<Storage> = {}) =>
  storage('usb', { type: 'dir', content: ['backup'], total: 1000 * GIB, free: 600 * GIB, ...parts });
const rootDisk = (sizes: object) => answering({ node: async () => sizes as never });
const places = (settings: Record<string, string>, more = {}) => {
  const first = { server: 'vault', datastore: 'main', fingerprint: 'aa' };
  const place = { type: 'pbs', shared: true, encrypted: false };
  return answering({
    backupStorages: async () => [
      { ...place, id: 'backups', settings: first, ...more },
      { ...place, id: 'usb', settings: { ...first, ...settings } },
    ],
  });
};
const secondServer = (settings: Record<string, string>, total = 1000 * GIB) =>
  all(spare({ type: 'pbs', total, free: total }), places(settings));
const usbServedBy = (vmid: number) =>
  answering({
    storageServers: async () => [
      { storage: 'usb', host: 'nas', node: 'ovh1', guest: { vmid, type: 'lxc', name: 'nas', status: 'running' } },
    ],
  });
const withoutRight =
  (right: string): Given =>
  ({ world }) => {
    world.permissions['/'] = world.permissions['/']!.filter((one) => one !== right);
  };
const protectedOnes =
  (count: number): Given =>
  ({ world }) => {
    world.backups.push(...Array.from({ length: count }, (_, day) => backup(110, 24 * (day + 1), { protected: true })));
  };

async function safetyStorage(...given: Given[]): Promise<unknown> {
  const scenario = scenarioWith(source(), rootDisk({ rootTotal: 90 * GIB, rootUsed: 50 * GIB }), ...given);
  const command = commandNamed('ct restore') as ChangeCommand;
  const values = parse(command, { vmid: '110', overwrite: 'yes' });
  return orRefusal(
    async () => ((await makeCheckedPlan(command, values, contextOf(scenario), [])).intent as InPlaceIntent).safety,
    ({ message, failure }) => `${message}: ${cardTextAsString(failure.next)}`,
  );
}

// biome-ignore format: this is a table
test.each<[string, string | RegExp, ...Given[]]>([
  ['beside backup files', 'backups', spare()],
  ['beside a verified backup', 'backups', onServer, spare(), source({ verified: 'ok' })],
  ['beside a tested backup', 'backups', onServer, spare(), source({ readAt: 1 })],
  ['away from an unread backup', 'usb', onServer, spare()],
  ['not to a storage that the guest serves', /The guest serves usb/, onServer, spare(), usbServedBy(110)],
  ['to one that another guest serves', 'usb', onServer, spare(), usbServedBy(103)],
  ['where just a fifth stays free', 'usb', onServer, spare({ free: 208 * GIB })],
  ['nowhere if less stays free', /no verification or test.*less than a fifth of usb/, onServer, spare({ free: 207 * GIB })],
  ['nowhere if the room is unknown', /room on usb is unknown/, onServer, spare({ free: undefined })],
  ['nowhere if a disk has no limit', /rootfs has no fixed size/, onServer, spare(), disks(110, { rootfs: 'local-zfs:subvol-110-disk-0,size=0T' })],
  ['never to local', /local seems to be on the root disk/, onServer, storage('local', { total: 900 * GIB, free: 800 * GIB })],
  ['not to local even if a job writes there', /root disk/, onServer, world({ backupJobs: [backupJob('second', [110], { storage: 'local' })] })],
  ['not to a disk that is not mounted', /usb seems to be on the root disk/, onServer, spare({ total: 90 * GIB, free: 35 * GIB })],
  ['not to a data set of the root pool', /usb seems to be on the root disk/, onServer, spare({ total: 41 * GIB, free: 40 * GIB })],
  ['not to a folder if the root disk is unknown', /usb seems to be on the root disk/, onServer, spare(), rootDisk({})],
  ['to a share of the root disk’s size', 'usb', onServer, spare({ type: 'nfs', total: 90 * GIB, free: 40 * GIB })],
  ['not where the token may not write', /may not write to usb/, onServer, spare(), withoutRight('Datastore.AllocateSpace')],
  ['not to a storage that is off', /No other storage/, onServer, spare({ active: false })],
  ['not to another namespace', /No other storage/, onServer, secondServer({ namespace: 'b' })],
  ['not to the same server under another name', /No other storage/, onServer, secondServer({ server: '10.0.0.5' })],
  ['not to one that is known by its size', /No other storage/, onServer, secondServer({ server: '10.0.0.5', fingerprint: '' }, 8000 * GIB)],
  ['to one of another size', 'usb', onServer, secondServer({ server: '10.0.0.5', fingerprint: '' })],
  ['to another datastore', 'usb', onServer, secondServer({ datastore: 'other' })],
  ['to another server', 'usb', onServer, secondServer({ server: 'far', fingerprint: 'bb' }, 8000 * GIB)],
  ['to a spare storage if the usual one is full', 'usb', storage('backups', { free: GIB }), spare()],
  ['nowhere if there is none', /backups is .* full.*free space there, or restore a copy/, storage('backups', { free: GIB })],
  ['not in the clear beside encrypted backups', /are encrypted, and one on usb would not be/, onServer, spare(), source({ isEncrypted: true })],
  ['not in the clear if the storage of its backups has a key', /are encrypted/, onServer, spare(), places({}, { encrypted: true })],
  ['not in the clear if the encrypted storage is full', /backups is .* full/, storage('backups', { type: 'pbs', free: GIB }), spare(), places({}, { encrypted: true }), source({ verified: 'ok' })],
  ['beside a verified backup that is encrypted', 'backups', onServer, spare(), places({}, { encrypted: true }), source({ verified: 'ok', isEncrypted: true })],
  ['in the clear where a job of the guest writes so', 'usb', onServer, spare(), source({ isEncrypted: true }), world({ backupJobs: [backupJob('second', [110], { storage: 'usb' })] })],
  ['not where that job is disabled', /are encrypted/, onServer, spare(), source({ isEncrypted: true }), world({ backupJobs: [backupJob('second', [110], { storage: 'usb', enabled: false })] })],
  ['beside four protected backups', 'backups', withoutRight('Datastore.Allocate'), protectedOnes(4)],
  ['not beside five', /allows only 5 protected.*lift the protection/, withoutRight('Datastore.Allocate'), protectedOnes(5)],
  ['beside five if the token may manage the storage', 'backups', protectedOnes(5), ({ world }) => world.permissions['/']!.push('Datastore.Allocate')],
  ['not beyond the storage’s own limit', /allows only 1 protected/, protectedOnes(1), places({}, { maxProtected: 1 })],
])('the safety backup goes %s', async (_, expected, ...given) => {
  expect(await safetyStorage(...given)).toEqual(typeof expected === 'string' ? expected : expect.stringMatching(expected));
});
