import { test } from 'vitest';
import { commandToReplicateNow, readReplicationJobStates } from '../../../handlers/replication/status/job-states.ts';
import { findJobsOfNewGuests } from '../../../handlers/replication/status/new-jobs.ts';
import { HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  type Row,
  typed,
} from '../../support/commands/command-cases.ts';
import { answering, disks, guest, itsJob, off, world } from '../../support/commands/scenario.ts';
import { ago, answerTo, broken, HANGING, noJob, noState, otherJob, REQUESTED, state } from './job-scenario.ts';

const fine = (text: string) => ({ tone: 'good', states: [text] });
const row = (...cells: (string | RegExp)[]) => ({ table: { rows: [[...cells, /5 min/, '103-0']] } });
const bad = (text: string | RegExp) => ({ tone: 'warning', states: [text] });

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
