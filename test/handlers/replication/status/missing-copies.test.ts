import { test } from 'vitest';
import { findGuestsWithoutCopy } from '../../../../handlers/replication/status/missing-copies.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { findZfsCopyReport } from '../../../../src/core/systems/zfs-copies.ts';
import { type CommandScenario, contextOf, expectOutcome, type Row } from '../../../support/commands/command-cases.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { arm, disks, itsJob, noBridge, off, storage, underHa, world } from '../../../support/commands/scenario.ts';
import { ago, broken, HANGING, noJob, noState, otherJob, REQUESTED, state } from '../job-scenario.ts';
import { seen, sent, unsearched, unsent } from './sample-copies.ts';

const [STALE, EXCLUDED] = [{ until: ago(1) }, { excluded: true }];
const lacks = (state: string, says: string | RegExp, more: object = {}) => [
  { state, says, canAdd: false, isUnsure: undefined, isByChoice: undefined, ...more },
];

const takesDisks = (id: string) => storage(id, { content: ['images', 'rootdir', 'iso'] });

async function lackOf103(scenario: CommandScenario) {
  const report = findZfsCopyReport(await scenario.around.alerts?.systems('off'));
  const rows = await findGuestsWithoutCopy(contextOf(scenario), report);
  return rows
    .filter(({ guest }) => guest.vmid === 103)
    .map((one) => ({ isUnsure: undefined, isByChoice: undefined, ...one }));
}

// biome-ignore format: this is a table
test.each<Row>([
  ['is current after a run', []],
  ['is current during the next one', [], state({ running: true })],
  ['is not current if that does not end', lacks('old', /1 h 5 min old/), state(HANGING)],
  ['is not current because a run was requested', lacks('old', /1 h old/), state(REQUESTED)],
  ['is not current during the first one', lacks('old', 'not copied yet'), state({ running: true, ...copiedAt(0) })],
  ['is not current because a failing job tries again', lacks('old', /3 d old/), state({ running: true, failCount: 9, ...copiedAt(ago(3 * DAY)) })],
  ['is current if one of two jobs works', [], otherJob('103-1', {}, { failCount: 1 })],
  ['is as old as the newer of two', lacks('old', /3 min old/), itsJob({ disabled: true }), otherJob('103-1', { disabled: true }, { ...copiedAt(ago(DAY)) }), unsearched],
  ['is not current without a state', lacks('old', 'not copied yet'), noState],
  ['is unknown if the states are', lacks('unknown', /timeout/), broken('replicationState')],
  ['is unknown while its node is down', lacks('unknown', /^unknown: ovh1/), off('ovh1')],
  ['is then named if syncoid made it', lacks('unknown', /vault.*; ovh1/), off('ovh1'), seen(sent())],
  ['does not count during its removal', lacks('none', 'no copy', { canAdd: true }), itsJob({ removing: true })],
  ['is complete if syncoid sends what is excluded', [], seen(unsent(), sent({}, EXCLUDED))],
  ['is old if that part is', lacks('old', /leaves out/), seen(sent(STALE, EXCLUDED))],
  ['lacks an excluded disk by choice', lacks('old', /but no copy of mp0$/, { isByChoice: true }), seen(unsent(EXCLUDED))],
  ['lacks an excluded disk that only its config shows', lacks('unfit', /ovh3 has no copy of mp0/), disks(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,replicate=0' })],
  ['has that disk if syncoid sends it', [], disks(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,replicate=0' }), seen(sent({}, { ...EXCLUDED, key: 'mp0' }))],
  ['does not help on a node without its bridge', lacks('unfit', /ovh3 has no bridge/), noBridge('ovh3')],
  ['does not help if HA may choose another node', lacks('unfit', /ovh2 has no replica/), underHa(103)],
  ['lacks only the one that nobody sends', lacks('old', /but no copy of mp0$/, { isByChoice: true }), seen(unsent(EXCLUDED), sent({}, EXCLUDED))],
])('the copy of a guest with a job %s', (_name, expected, ...given) =>
  expectOutcome(lackOf103, expected, seen(), ...given),
);

// biome-ignore format: this is a table
test.each<Row>([
  ['can be added', lacks('none', 'no copy', { canAdd: true, hasSentCopy: false })],
  ['can be added by hand', lacks('none', 'no copy', { canAdd: true }), world({ permissions: { '/': [] } })],
  ['can be added on the next target while the usual one is down', [{ canAdd: true, target: 'ovh4' }], off('ovh3')],
  ['cannot be added while all targets are down', lacks('none', /^no copy: .*ovh3/), off('ovh3'), off('ovh4')],
  ['may exist where nobody has searched', lacks('none', 'no replica', { canAdd: true, isUnsure: true }), unsearched],
  ['does not count on its own node', lacks('none', /own node/, { canAdd: true }), seen(unsent(), unsent({ isCopiedBeside: true }))],
  ['may come from syncoid', [], seen(sent())],
  ['must be a replica under HA', lacks('none', /HA needs/, { canAdd: true, hasSentCopy: true }), seen(sent()), underHa(103)],
  ['is old if syncoid is late', lacks('old', /vault/), seen(sent(STALE))],
  ['is missing if syncoid skips a disk', lacks('none', /mp0/), seen(sent(), unsent())],
  ['can then be added under HA', lacks('none', /mp0.* old$/, { canAdd: true }), seen(sent(), unsent()), underHa(103)],
  ['is not needed on shared storage', [], disks(103, { scsi0: 'backups:103/a.raw' })],
  ['does not help with a CD that only its node has', lacks('unfit', /lacks local:iso/), disks(103, { scsi0: 'backups:103/a.raw', ide2: 'local:iso/a.iso,media=cdrom' })],
  ['is not needed for a local cloud-init drive', [], disks(103, { scsi0: 'backups:103/a.raw', ide2: 'local:103/vm-103-cloudinit.qcow2,media=cdrom' })],
  ['is not needed for a local disk that is unused', [], disks(103, { scsi0: 'backups:103/a.raw', unused0: 'local:103/b.raw' })],
  ['can be added although its cloud-init drive is not on ZFS', lacks('none', 'no copy', { canAdd: true }), disks(103, { scsi0: 'local-zfs:vm-103-disk-0', ide2: 'local:103/vm-103-cloudinit.qcow2,media=cdrom' })],
  ['can be added on the target that has its architecture', [{ canAdd: true, target: 'ovh4' }], arm('ovh3')],
  ['is missing by choice without ZFS', lacks('none', /local is dir/, { isByChoice: true }), disks(103, { rootfs: 'backups:103/a.raw', mp0: 'local:103/b.raw' })],
  ['is unknown if its disks are', lacks('unknown', /its disks/), broken('guestDetailFromConfig')],
  ['is unknown if the storages are', lacks('unknown', /storages of ovh1/), broken('storages')],
  ['is unknown if the token does not see its storage', lacks('unknown', /storage secret/), disks(103, { rootfs: 'secret:subvol-103-disk-0' })],
])('the copy of a guest without a job %s', (_name, expected, ...given) =>
  expectOutcome(lackOf103, expected, seen(), noJob, takesDisks('backups'), takesDisks('local'), ...given),
);
