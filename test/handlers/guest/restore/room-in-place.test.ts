import { expect, test } from 'vitest';
import { judgeRoomOverGuest } from '../../../../handlers/guest/restore/room-in-place.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { backup, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import {
  answering,
  contextOf,
  disks,
  failure,
  type Given,
  scenarioWith,
  ssh,
  storage,
} from '../../../support/commands/scenario.ts';

/** The backup holds a disk of 200 GiB from `tank`, which has 1000. */

const DISK = 'tank:vm-200-disk-0';
const FILE = { volid: 'nas:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst', size: 150 * GIB };
const ON_SERVER = { volid: 'pbs:backup/vm/200/2026-11-15T02:30:00Z', size: 200 * GIB };
const tank = (type: string, free: number, more: Partial<Storage> = {}) =>
  storage('tank', { type, content: ['images'], total: 1000 * GIB, free: free * GIB, ...more });
const onZfs = (gib: number) =>
  ssh({
    zfsSnapshots: async () => ({ volumes: [{ storage: 'tank', volume: 'vm-200-disk-0', used: gib * GIB }] }) as never,
  });
const inFile = (gib: number) => answering({ contents: async () => [{ volid: DISK, used: gib * GIB }] as never });
const FITS = /^$/;

// biome-ignore format: this is a table
test.each<[string, RegExp, typeof FILE, ...Given[]]>([
  ['fits on thick LVM that is full', FITS, FILE, tank('lvm', 0)],
  ['is refused there if it has had a larger disk', /^refused: .*need 200 GiB at once.* 190 GiB free/, FILE, tank('lvm', 90), disks(200, { scsi0: `${DISK},size=100G` })],
  ['is refused where the old disk is wiped first', /^refused/, FILE, tank('lvm', 199, { wipesRemoved: true })],
  ['does not count a disk that Proxmox keeps', /^refused/, FILE, tank('lvm', 100), disks(200, { scsi1: `${DISK},size=200G` })],
  ['nor one of another guest', /^refused/, FILE, tank('lvm', 100), disks(200, { scsi0: 'tank:vm-300-disk-0,size=200G' })],
  ['fits on ZFS by what its disk holds', FITS, ON_SERVER, tank('zfspool', 120), onZfs(150)],
  ['fits on a share by what its file holds', FITS, FILE, tank('nfs', 120), inFile(150)],
  ['is warned of if its disk holds little', /^The restored disks may grow to 200 GiB.* 140 GiB free once/, ON_SERVER, tank('zfspool', 120), onZfs(20)],
  ['is refused if the archive alone is larger', /^refused: .*at least 150 GiB.* 140 GiB free once/, FILE, tank('zfspool', 120), onZfs(20)],
  ['is only warned of on LVM-thin', /^The restored.* 10 GiB free\. How much .* is unknown/, FILE, tank('lvmthin', 10)],
  ['but refused there if its old disk cannot give enough back', /^refused: .*at least 150 GiB/, FILE, tank('lvmthin', 10), disks(200, { scsi0: `${DISK},size=100G` })],
  ['is only warned of on ZFS without SSH', /^The restored.*unknown/, FILE, tank('zfspool', 10)],
  ['and if the node does not answer', /^The restored.*unknown/, FILE, tank('zfspool', 10), ssh({ zfsSnapshots: async () => failure() })],
  ['needs no warning where today’s room is enough', FITS, ON_SERVER, tank('lvmthin', 210)],
  ['is told where the run stops', /tries to stop the restore in time: at 99.?%, or sooner if it fills fast\. The guest then has no disks/, ON_SERVER, tank('lvmthin', 209)],
  ['comes back after a failed restore into the last room', /^The restored/, FILE, tank('lvmthin', 161), disks(200, {})],
  ['but not where the run would surely stop it', /^refused: .*at least 150 GiB/, FILE, tank('lvmthin', 159), disks(200, {})],
  ['also from a Backup Server', /^The restored/, ON_SERVER, tank('lvmthin', 30), disks(200, {})],
  ['keeps a margin on a storage that it is not on now', /^refused: .*at least 150 GiB/, FILE, tank('lvmthin', 190), disks(200, { scsi0: 'other:vm-200-disk-0,size=200G' })],
  ['is only warned of there if its disk may be mostly empty', /^The restored/, ON_SERVER, tank('lvmthin', 100), disks(200, { scsi0: 'other:vm-200-disk-0,size=200G' })],
])('the overwrite of a VM %s', async (_, expected, source, ...given) => {
  const context = contextOf(scenarioWith(disks(200, { scsi0: `${DISK},size=200G` }), ...given));
  const vm = await context.reader.guestDetail(await context.reader.findGuest('200'));
  const archived = parseArchivedConfig(`scsi0: ${DISK},size=200G\n`);
  const judge = () => judgeRoomOverGuest(vm, { archived, backup: backup(200, 1, source), params: {} }, context);
  const said = await orRefusal(
    async () => (await judge()).map(({ says }) => says).join(),
    ({ why }) => `refused: ${why}`,
  );
  expect(said).toMatch(expected);
});

// biome-ignore format: this is a table
test.each<[string, RegExp, Given]>([
  ['needs room for both disks on thick LVM', /^refused: .*need 200 GiB at once.*makes a container’s new disks before/, tank('lvm', 199)],
  ['fits there beside its old disk', FITS, tank('lvm', 200)],
  ['is only warned of on LVM-thin, where its old disk gives room back', /^The restored.*unknown/, tank('lvmthin', 100)],
])('the overwrite of a container %s', async (_, expected, given) => {
  const rootfs = 'tank:vm-101-disk-0,size=200G';
  const context = contextOf(scenarioWith(disks(101, { rootfs }), given));
  const ct = await context.reader.guestDetail(await context.reader.findGuest('101'));
  const source = { archived: parseArchivedConfig(`rootfs: ${rootfs}\n`), backup: backup(101, 1, FILE), params: { storage: 'other', rootfs: 'tank:200' } };
  const judge = async () => (await judgeRoomOverGuest(ct, source, context)).map(({ says }) => says).join();
  expect(await orRefusal(judge, ({ failure: { why, next } }) => `refused: ${why}. ${next}`)).toMatch(expected);
});
