import { test } from 'vitest';
import { commandToReplicateNow, readReplicationJobStates } from '../../../handlers/replication/status/job-states.ts';
import { findGuestsWithoutCopy } from '../../../handlers/replication/status/missing-copies.ts';
import { findJobsOfNewGuests } from '../../../handlers/replication/status/new-jobs.ts';
import { DAY, HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { type CopiedDisk, type DiskCopy, findZfsCopyReport } from '../../../src/core/systems/zfs-copies.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { answerOf, defaults } from '../../support/commands/call-command.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  type Row,
  typed,
} from '../../support/commands/command-cases.ts';
import { alertsWith, sentDisk } from '../../support/commands/fake-copies.ts';
import {
  answering,
  around,
  disks,
  type Given,
  guest,
  hidden,
  itsJob,
  off,
  underHa,
  world,
} from '../checks/tables/given.ts';
import { ago, otherJob, state } from './given.ts';

const answerTo =
  (command: string) =>
  async ({ options, world, around }: CommandScenario) => {
    const card = await answerOf(command, options, world, around);
    return {
      nodes: undefined,
      lines: undefined,
      footer: undefined,
      ...card,
      hints: card.hints?.map(cardTextAsString),
      states: card.table?.rows.map((row) => row[1]),
    };
  };
const fine = (text: string) => ({ tone: 'good', states: [text] });
const bad = (text: string | RegExp) => ({ tone: 'warning', states: [text] });
const HANGING = { running: true, lastTry: ago(HOUR), lastSync: ago(HOUR + 5 * MINUTE) };
const REQUESTED = { lastTry: 0, nextSync: 300, lastSync: ago(HOUR) };
const noJob = world({ jobs: [] });
const noState = world({ states: [] });
const broken = (method: string) => world({ broken: { [method]: 'timeout' } });
const row = (...cells: (string | RegExp)[]) => ({ table: { rows: [[...cells, /5 min/, '103-0']] } });

// biome-ignore format: this is a table
test.each<Row>([
  ['shows a sound job', { title: /^1 replication job OK/, nodes: undefined, lines: undefined, ...row('103 robotoff', 'OK', '3 min old', 'ovh1 → ovh3') }],
  ['keeps schedule and id for wide screens', { table: { columns: ['Guest', 'State', 'Copy', 'Nodes', 'Schedule', 'Job'], detailColumns: ['Schedule', 'Job'] } }],
  ['counts and marks the problems', { title: /^1 of 2 .*NOT OK/, nodes: 'any', table: { problems: [1] } }, otherJob('110-0'), state({ failCount: 1 })],
  ['shows only the guest that was named', fine('OK'), otherJob('110-0'), typed({ vmid: '103' })],
  ['offers a job for a guest without one', { title: /^110 .*not replicated/, tone: 'plain', hints: [/vmid:110 target:…/] }, typed({ vmid: '110' })],
  ['offers a first job', { title: /^No replication/, hints: [/vmid:… target:…/] }, noJob],
  ['believes the node about the source', row(/103/, 'OK', /old/, 'ovh2 → ovh3'), state({ source: 'ovh2' })],
  ['marks what is unknown', { tone: 'warning', ...row('103 ?', /^unknown: /, 'unknown', '? → ovh3') }, noState, world({ guests: [] }), itsJob({ source: undefined })],
  ['has no age before the first run', { tone: 'warning', ...row(/103/, /^never run/, 'never', /ovh3/) }, state({ lastSync: 0 })],
  ['accepts a removal', fine('being removed'), itsJob({ removing: true }), noState],
  ['accepts a run', fine('running now'), state({ running: true })],
  ['does not yet accept a retry', bad(/failed once, running now/), state({ running: true, failCount: 1 })],
  ['names a disabled job, without a tick', { title: /^0 of 1 .* OK, 1 disabled/, tone: 'plain', states: ['disabled'] }, itsJob({ disabled: true })],
  ['warns of a late job', bad('overdue'), state({ nextSync: ago(HOUR) })],
  ['does not accept a run that has made no copy for an hour', bad('overdue, running for 1 h'), state(HANGING)],
  ['names the job that holds up a late one', { states: [/running for/, 'overdue, waits for job 110-0'] }, otherJob('110-0', {}, HANGING), state(REQUESTED)],
  ['does not accept a first run as a copy', bad('not copied yet, running now'), state({ running: true, lastSync: 0 })],
  ['quotes a failure', bad(/^failed 2 times: .*broken/), state({ failCount: 2, error: 'broken' })],
  ['says that the target is offline', bad(/once, target offline/), state({ failCount: 1, nextSync: 0 })],
  ['warns of a bind mount', { lines: [/103/] }, disks(103, { mp0: '/srv,mp=/srv,replicate=0' })],
  ['does not warn of one in a guest without a job', { lines: undefined }, disks(110, { mp0: '/srv,mp=/srv,replicate=0' })],
])('replication list %s', (_name, ...row) => expectOutcome(answerTo('replication list'), ...row));

test('replication list takes the cause from the log', () =>
  expectOutcome(
    answerTo('replication list'),
    bad(/out of space/),
    state({ failCount: 1, error: "command 'pvesm export' failed: exit code 1" }),
    world({
      replicationLogs: { '103-0': ['2026-11-15 14:00:03 103-0: cannot receive incremental stream: out of space'] },
    }),
  ));

const readStates = (scenario: CommandScenario) =>
  readReplicationJobStates(scenario.world.nodes, { reader: contextOf(scenario).reader } as ReadContext);

test.each<Row>([
  ['do not miss nodes that are down', { unreachable: [] }],
  ['miss nodes that are up and silent', { unreachable: ['ovh1', 'ovh2'] }, broken('replicationState')],
])('the states of jobs %s', (_name, expected, ...given) =>
  expectOutcome(readStates, expected, off('ovh3', 'ovh4'), ...given),
);

test.each<Row>([
  ['is run', [/run job:103-0/]],
  ['is enabled if it is disabled', [/enable job:103-0/], itsJob({ disabled: true })],
])('to copy now, a job %s', (_name, ...row) =>
  expectOutcome(({ world }) => world.jobs.map(commandToReplicateNow).map(cardTextAsString), ...row),
);

const excused = async (scenario: CommandScenario) =>
  (
    await findJobsOfNewGuests(scenario.world.jobs, await readStates(scenario), ago(0), {
      reader: contextOf(scenario).everything,
      zone: 'UTC',
    })
  ).map(({ id }) => id);
const createdAt = (at: number) =>
  answering({ guestCreatedAt: async (_guest, since = 0) => (at >= since ? at : undefined) });
const thirtyJobs = Array.from({ length: 30 }, (_, index) => `110-${index}`);

// biome-ignore format: this is a table
test.each<Row>([
  ['for a quarter of an hour', ['103-0']],
  ['but no longer', [], createdAt(ago(15 * MINUTE + 1))],
  ['unless it has failed', [], state({ failCount: 1 })],
  ['unless the state is unknown', [], noState],
  ['unless the guest is gone', [], guest(103, { vmid: 104 })],
  ['for the last thirty jobs', [...thirtyJobs.slice(0, 29).reverse(), '103-0'], ...thirtyJobs.map((id) => otherJob(id, {}, { lastSync: 0 }))],
])('a first run may still come %s', (_name, expected, ...given) =>
  expectOutcome(excused, expected, state({ lastSync: 0 }), createdAt(ago(15 * MINUTE)), ...given),
);

function sent(copy: Partial<DiskCopy> = {}, more: Partial<CopiedDisk> = {}): CopiedDisk {
  const disk = sentDisk(103, 'vault');
  return { ...disk, copies: disk.copies.map((one) => ({ ...one, ...copy })), ...more };
}
const unsent = (more: Partial<CopiedDisk> = {}) => sent({}, { key: 'mp0', copies: [], ...more });
const seen = (...disks: CopiedDisk[]) =>
  around({ alerts: alertsWith({ 103: { node: 'ovh1', disks }, 110: { node: 'ovh1', disks: [] } }) });
const unsearched = around({ alerts: undefined });
function unread(...hosts: string[]): Given {
  const alerts = alertsWith({});
  const copies = { guests: {}, only: { ovh1: [] }, unread: hosts, outside: {} };
  return around({
    alerts: {
      ...alerts,
      systems: async (name) => (await alerts.systems(name))?.map((report) => ({ ...report, copies })),
    },
  });
}
const [STALE, EXCLUDED] = [{ until: ago(1) }, { excluded: true }];
const lacks = (state: string, says: string | RegExp, more: object = {}) => [
  { state, says, canAdd: false, isUnsure: undefined, isByChoice: undefined, ...more },
];

async function lackOf103(scenario: CommandScenario) {
  const report = findZfsCopyReport(await scenario.around.alerts?.systems('off'));
  const rows = await findGuestsWithoutCopy(contextOf(scenario), report, new Set([103]));
  return rows.map((one) => ({ isUnsure: undefined, isByChoice: undefined, ...one }));
}

// biome-ignore format: this is a table
test.each<Row>([
  ['is current after a run', []],
  ['is current during the next one', [], state({ running: true })],
  ['is not current if that does not end', lacks('old', /1 h 5 min old/), state(HANGING)],
  ['is not current because a run was requested', lacks('old', /1 h old/), state(REQUESTED)],
  ['is not current during the first one', lacks('old', 'not copied yet'), state({ running: true, lastSync: 0 })],
  ['is not current because a failing job tries again', lacks('old', /3 d old/), state({ running: true, failCount: 9, lastSync: ago(3 * DAY) })],
  ['is current if one of two jobs works', [], otherJob('103-1', {}, { failCount: 1 })],
  ['is as old as the newer of two', lacks('old', /3 min old/), itsJob({ disabled: true }), otherJob('103-1', { disabled: true }, { lastSync: ago(DAY) }), unsearched],
  ['is not current without a state', lacks('old', 'not copied yet'), noState],
  ['is unknown if the states are', lacks('unknown', /timeout/), broken('replicationState')],
  ['is unknown while its node is down', lacks('unknown', /^unknown: ovh1/), off('ovh1')],
  ['is then named if syncoid made it', lacks('unknown', /vault.*; ovh1/), off('ovh1'), seen(sent())],
  ['does not count during its removal', lacks('none', 'no copy', { canAdd: true }), itsJob({ removing: true })],
  ['is complete if syncoid sends what is excluded', [], seen(unsent(), sent({}, EXCLUDED))],
  ['is old if that part is', lacks('old', /leaves out/), seen(sent(STALE, EXCLUDED))],
  ['lacks an excluded disk by choice', lacks('old', /but no copy of mp0$/, { isByChoice: true }), seen(unsent(EXCLUDED))],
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
  ['is not needed on shared storage, even with a local CD', [], disks(103, { scsi0: 'backups:103/a.raw', ide2: 'local:iso/a.iso,media=cdrom' })],
  ['is missing by choice without ZFS', lacks('none', /local is dir/, { isByChoice: true }), disks(103, { rootfs: 'backups:103/a.raw', mp0: 'local:103/b.raw' })],
  ['is unknown if its disks are', lacks('unknown', /its disks/), broken('guestDetailFromConfig')],
  ['is unknown if the storages are', lacks('unknown', /storages of ovh1/), broken('storages')],
  ['is unknown if the token does not see its storage', lacks('unknown', /storage secret/), disks(103, { rootfs: 'secret:subvol-103-disk-0' })],
])('the copy of a guest without a job %s', (_name, expected, ...given) =>
  expectOutcome(lackOf103, expected, seen(), noJob, ...given),
);

const [MEANING, NEXT] = [/If its node fails/, /^Next/];

// biome-ignore format: this is a table
test.each<Row>([
  ['promises a start where all have replicas', { tone: 'good', title: /can start/, footer: undefined }, seen(unsent())],
  ['promises only data where syncoid copies', { tone: 'good', title: /has current data/, footer: /syncoid/ }, seen(unsent(), sent())],
  ['offers a job to the usual target', { tone: 'warning', title: /^1 guest without a current/, lines: [MEANING, /vmid:103 target:ovh3/], table: { columns: ['Guest', 'Copy', 'Node'] } }, noJob],
  ['offers the next target to a guest that is on the first', { lines: [MEANING, /target:ovh4/] }, noJob, guest(103, { node: 'ovh3' }), around({ alerts: alertsWith({}) })],
  ['leaves the target open if the config has none', { lines: [MEANING, /target:…/] }, noJob, around({ defaults: { ...defaults, ct: { ...defaults.ct, replicateTo: [] } } })],
  ['offers no second job', { lines: [MEANING] }, itsJob({ disabled: true })],
  ['claims less if one guest is unknown', { title: /^3 guests without a known/ }, hidden(), off('ovh2')],
  ['says that nobody has searched', { title: /known/, lines: [MEANING, /only by monitoring/, NEXT] }, noJob, unsearched],
  ['says that some guests were skipped', { lines: [MEANING, /for some guests:/, NEXT] }, hidden(), unread()],
  ['names three unread machines', { lines: [MEANING, /on a, b, c:/, NEXT] }, noJob, unread('a', 'b', 'c')],
  ['does not name a fourth', { lines: [MEANING, /on a, b, c and more:/, NEXT] }, noJob, unread('a', 'b', 'c', 'd')],
])('replication missing %s', (_name, expected, ...given) =>
  expectOutcome(answerTo('replication missing'), expected, seen(), hidden(110, 117, 200), ...given),
);
