import { expect, test } from 'vitest';
import { findKeptDisks } from '../../../../src/core/old-disks/find-kept.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import {
  answering,
  contextOf,
  disks,
  type Given,
  guest,
  itsJob,
  off,
  scenarioWith,
  storage,
  unanswered,
} from '../../../support/commands/scenario.ts';
import { OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const NEW_DISK = 'local-zfs:subvol-103-disk-1';
const listing = (...volids: string[]) => answering({ disksOf: async () => volids });
const atHome = guest(103, { node: 'ovh2' });
const lastSync = (at: number) =>
  answering({ replicationState: async () => [{ id: '103-0', ...copiedAt(at) } as never] });
const KEPT = { volids: [OLD_DISK], unusedKeys: {} };
const GONE = { volids: [], unusedKeys: {} };
const IN_USE = { ...GONE, inUse: [OLD_DISK] };
const UNCHECKED = { ...KEPT, isUnchecked: true };

const find = (given: Given[], records = [setAside()]) =>
  findKeptDisks(records, contextOf(scenarioWith(listing(OLD_DISK), ...given)).everything);

// biome-ignore format: this is a table
test.each<[string, object, ...Given[]]>([
  ['a disk is kept while its guest runs elsewhere, even on one of that name', KEPT, disks(103, { rootfs: OLD_DISK })],
  ['and after the guest has moved home beside it', KEPT, atHome, disks(103, { rootfs: NEW_DISK })],
  ['and when a rescan has listed it as unused', { ...KEPT, unusedKeys: { [OLD_DISK]: 'unused0' } }, atHome, disks(103, { rootfs: NEW_DISK, unused0: OLD_DISK })],
  ['a disk that is not listed is gone', GONE, listing()],
  ['a disk of that name on which the guest runs at home is another one', IN_USE, atHome, disks(103, { rootfs: OLD_DISK })],
  ['so is one on shared storage, wherever the guest runs', IN_USE, storage('local-zfs', { shared: true }), disks(103, { rootfs: OLD_DISK })],
  ['so is a replica that has been sent there since', IN_USE, itsJob({ target: 'ovh2' }), lastSync(5), disks(103, { rootfs: OLD_DISK })],
  ['a job that has not run has replaced nothing', KEPT, itsJob({ target: 'ovh2' }), lastSync(0), disks(103, { rootfs: OLD_DISK })],
  ['nothing is known while its node is off', UNCHECKED, off('ovh2'), listing()],
  ['nor while its storage is inactive', UNCHECKED, storage('local-zfs', { active: false }), listing()],
  ['nor while its storage does not answer', UNCHECKED, unanswered('disksOf')],
  ['nor while the guest at home cannot be read', UNCHECKED, atHome, unanswered('guestDetail')],
])('%s', async (_, expected, ...given) => {
  expect(await find(given)).toEqual([{ aside: setAside(), ...expected }]);
});

test('a node that has left the cluster keeps nothing', async () => {
  expect(await find([], [setAside({ node: 'ovh9' })])).toMatchObject([GONE]);
});

test('after two outages of one node, a disk that both configs name belongs to the newer', async () => {
  const found = await find([], [setAside({ digest: 'b' }), setAside()]);
  expect(found.map(({ volids }) => volids)).toEqual([[OLD_DISK], []]);
});
