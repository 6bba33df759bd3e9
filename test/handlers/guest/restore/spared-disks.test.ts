import { expect, test } from 'vitest';
import {
  assertLeftOutDisksStay,
  findSparedDisks,
  withPendingBackupFlags,
} from '../../../../handlers/guest/restore/spared-disks.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';
import {
  answering,
  contextOf,
  disks,
  failure,
  type Given,
  guest,
  scenarioWith,
} from '../../../support/commands/scenario.ts';

const SYSTEM = 'tank:vm-200-disk-0,size=8G';
const DATA = 'tank:vm-200-disk-1,backup=0,serial=data,size=900G';
const withData =
  (line = DATA): Given =>
  (scenario) => {
    disks(200, { scsi0: SYSTEM, scsi1: line })(scenario);
    answering({ settings: async () => new Map([['scsi1', { now: line }]]) })(scenario);
  };
const EARLIER = { target: { vmid: 200 }, intent: { replaces: true, keptDisks: [{ key: 'scsi1', line: DATA }] } };
const emptiedBy =
  (request: object): Given =>
  (scenario) => {
    disks(200, {})(scenario);
    const { context } = scenario;
    const requests = async () => [{ plan: EARLIER, startedAt: 1, state: 'failed', ...request }] as never;
    scenario.context = (base) => ({ ...context(base), records: { ...base.records, requests } });
  };
const listed = (...volids: string[]) =>
  answering({ contents: async () => volids.map((volid) => ({ volid })) as never });
const KEPT = [{ key: 'scsi1', line: DATA }];
const isThere = listed('tank:vm-200-disk-1');

// biome-ignore format: this is a table
test.each<[string, string, unknown, ...Given[]]>([
  ['is kept if the backup names it without its data', `scsi1: ${DATA}`, KEPT, withData()],
  ['is kept if it is newer than the backup', '', KEPT, withData()],
  ['refuses a backup that holds its key', 'scsi1: tank:vm-200-disk-1,size=8G', 'refused', withData()],
  ['stays unattached if the backup has a CD drive there', 'scsi1: none,media=cdrom', [{ ...KEPT[0], isKeyTaken: true }], withData()],
  ['is not deleted if it has another number', 'scsi1: tank:vm-200-disk-1,size=8G', [{ key: 'scsi1', line: 'tank:vm-300-disk-0,backup=0', isKeyTaken: true }], withData('tank:vm-300-disk-0,backup=0')],
  ['counts while that setting is pending', 'scsi1: tank:vm-200-disk-1,size=8G', 'refused', withData('tank:vm-200-disk-1'), guest(200, { next: parseGuestSetup({ scsi0: SYSTEM, scsi1: DATA }) })],
  ['is remembered after a failed restore', '', KEPT, emptiedBy({}), isThere],
  ['also while its storage does not answer', '', KEPT, emptiedBy({}), answering({ contents: async () => failure() })],
  ['but not once it is deleted', '', [], emptiedBy({}), listed()],
  ['nor from a restore that worked', '', [], emptiedBy({ state: 'done' }), isThere],
  ['nor from one that never began', '', [], emptiedBy({ startedAt: undefined }), isThere],
  ['nor from another VM’s', '', [], emptiedBy({ plan: { ...EARLIER, target: { vmid: 201 } } }), isThere],
])('a VM’s disk with backup=0 %s', async (_, inBackup, expected, ...given) => {
  const context = contextOf(scenarioWith(...given));
  const vm = withPendingBackupFlags(await context.reader.guestDetail(await context.reader.findGuest('200')));
  const archived = parseArchivedConfig(`scsi0: ${SYSTEM}\n${inBackup}\n`);
  const find = async () => {
    assertLeftOutDisksStay(vm, archived);
    return findSparedDisks(vm, archived, [], context);
  };
  expect(await orRefusal(find, () => 'refused')).toEqual(expected);
});
