import { expect, test } from 'vitest';
import { findOldDisksElsewhere } from '../../../../handlers/file/versions/old-disks.ts';
import { pickFileVersion } from '../../../../handlers/file/versions/pick.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import {
  all,
  answering,
  around,
  contextOf,
  type Given,
  itsJob,
  off,
  scenarioWith,
  unanswered,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';
import { state } from '../../replication/job-scenario.ts';

const kept = (parts: Parameters<typeof setAside>[0] = {}) =>
  all(around({ kept: keeping([setAside(parts)]) }), answering({ disksOf: async () => [OLD_DISK] }));
const neverRun = state({ ...copiedAt(0) });

async function find(...given: Given[]) {
  const context = contextOf(scenarioWith(...given));
  const reader = { ...context.reader, ...context.everything };
  return findOldDisksElsewhere(await context.reader.findGuest('103'), { reader, kept: context.kept } as never);
}

// biome-ignore format: this is a table
test.each<[string, string[], ...Given[]]>([
  ['a node that keeps its disks', ['ovh2'], kept()],
  ['not while that is off', [], kept(), off('ovh2')],
  ['not its own node', [], kept({ node: 'ovh1' })],
  ['not one that keeps another guest’s', [], kept({ vmid: 110 })],
  ['nor those of an earlier guest with its number', [], kept({ name: 'payroll', mac: 'BC:24:11:99:99:99' })],
  ['not once the disks are gone', [], kept(), answering({ disksOf: async () => [] })],
  ['the target of a job that has not run', ['ovh3'], neverRun],
  ['not while that target is off', [], neverRun, off('ovh3')],
  ['not an ordinary replica whose state is unknown', [], unanswered('replicationState')],
  ['but that of a disabled job', ['ovh3'], unanswered('replicationState'), itsJob({ disabled: true })],
])('where a guest’s lost files may be: %s', async (_, nodes, ...given) => {
  expect((await find(...given)).map(({ node }) => node)).toEqual(nodes);
});

test('a node has only the volumes that it keeps', async () => {
  const [found] = await find(kept());
  expect([found?.has(OLD_DISK), found?.has('local-zfs:subvol-103-disk-0')]).toEqual([true, false]);
});

const EARLIER_GUEST = { name: 'payroll', mac: 'BC:24:11:99:99:99' };
const ROOT_DISK = 'local-zfs:subvol-103-disk-0';

test.each<[string, Parameters<typeof setAside>[0], string]>([
  ['its own old disk', {}, 'replica'],
  ['no disk of an earlier guest with its number', EARLIER_GUEST, 'earlier guest'],
  ['a replica beside such a disk', { ...EARLIER_GUEST, volumes: [OLD_DISK] }, 'replica'],
  ['a replica while another node keeps such a disk', { ...EARLIER_GUEST, node: 'ovh3' }, 'replica'],
])('from:ovh2:live reads %s', async (_, parts, words) => {
  const records = around({ kept: keeping([setAside({ volumes: [ROOT_DISK], ...parts })]) });
  const context = contextOf(scenarioWith(records, answering({ disksOf: async () => [ROOT_DISK, OLD_DISK] })));
  const reader = { ...context.reader, ...context.everything };
  const guest = await context.reader.findGuest('103');
  const picked = pickFileVersion(guest, { path: '/etc/motd' }, 'ovh2:live', { ...context, reader } as never);
  expect(await picked.then(({ source }) => source, String)).toContain(words);
});

test('once the guest is home, from:NODE:live says that it no longer reads the old disks', async () => {
  const context = contextOf(scenarioWith(kept({ node: 'ovh1' })));
  const reader = { ...context.reader, ...context.everything };
  const guest = await context.reader.findGuest('103');
  const picked = pickFileVersion(guest, { path: '/etc/motd' }, 'ovh1:live', { ...context, reader } as never);
  await expect(picked).rejects.toThrow(/no longer reads its old disks/);
});
