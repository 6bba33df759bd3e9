import { describe, expect, test } from 'vitest';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { expectOutcome, type Row, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, job, NOW, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { disks, itsJob, world } from '../../support/commands/scenario.ts';
import { ago, answerTo, HANGING, noJob, noState, otherJob, REQUESTED, state } from './job-scenario.ts';

describe('replication list', () => {
  const state = async (change: object, jobs = fourNodes().jobs) => {
    const world = fourNodes();
    world.jobs = jobs;
    world.states = [{ ...world.states[0]!, ...change }];
    return (await answerOf('replication list', {}, world)).table?.rows[0]?.slice(1, 3);
  };

  test('reads the special states as Proxmox means them', async () => {
    const now = NOW / 1000;
    expect(await state({})).toEqual(['OK', '3 min old']);
    expect(await state({ running: true })).toEqual(['running now', '3 min old']);
    expect(await state({ nextSync: now - 309 })).toEqual(['overdue', '3 min old']);
    expect(await state({ nextSync: now - 307 })).toEqual(['OK', '3 min old']);
    expect(await state({ ...copiedAt(0), nextSync: 300 })).toEqual(['never run, or the guest has just moved', 'never']);
    expect(await state({ failCount: 2, nextSync: 0, error: 'exit 255' })).toEqual([
      'failed 2 times, target offline: exit 255',
      '3 min old',
    ]);
    expect(await state({}, [job('103-0', 'ovh1', 'ovh3', { disabled: true })])).toEqual(['disabled', '3 min old']);
    expect(await state({ nextSync: 1 }, [job('103-0', 'ovh1', 'ovh3', { removing: true })])).toEqual([
      'being removed',
      '3 min old',
    ]);
  });

  test('a job whose source is down is unknown', async () => {
    const card = await answerOf('replication list', {}, withNodesOff(fourNodes(), 'ovh1'));
    expect(card.tone).toBe('warning');
    expect(card.table?.rows[0]?.slice(1, 3)).toEqual(['unknown: its node does not answer', 'unknown']);
  });

  test('can be asked for one guest', async () => {
    expect((await answerOf('replication list', { vmid: 'wiki' }, fourNodes())).title).toBe(
      '117 wiki is not replicated: cluster off',
    );
  });
});

const fine = (text: string) => ({ tone: 'good', states: [text] });
const row = (...cells: (string | RegExp)[]) => ({ table: { rows: [[...cells, /5 min/, '103-0']] } });
const bad = (text: string | RegExp) => ({ tone: 'warning', states: [text] });

// biome-ignore format: this is a table
test.each<Row>([
  ['shows a job with the age of its copy', { title: /^1 replication job OK/, nodes: undefined, lines: undefined, ...row('103 robotoff', 'OK', '3 min old', 'ovh1 → ovh3') }],
  ['keeps schedule and id for wide screens', { table: { columns: ['Guest', 'State', 'Copy', 'Nodes', 'Schedule', 'Job'], detailColumns: ['Schedule', 'Job'] } }],
  ['counts and marks the problems', { title: /^1 of 2 .*NOT OK/, nodes: 'any', table: { problems: [1] } }, otherJob('110-0'), state({ failCount: 1 })],
  ['shows only the guest that was named', fine('OK'), otherJob('110-0'), typed({ vmid: '103' })],
  ['offers a job for a guest without one', { title: /^110 .*not replicated/, tone: 'plain', hints: [/vmid:110 target:…/] }, typed({ vmid: '110' })],
  ['offers a first job', { title: /^No replication/, hints: [/vmid:… target:…/] }, noJob],
  ['believes the node about the source', row(/103/, 'OK', /old/, 'ovh2 → ovh3'), state({ source: 'ovh2' })],
  ['marks what is unknown', { tone: 'warning', ...row('103 ?', /^unknown: /, 'unknown', '? → ovh3') }, noState, world({ guests: [] }), itsJob({ source: undefined })],
  ['has no age before the first run', { tone: 'warning', ...row(/103/, /^never run/, 'never', /ovh3/) }, state({ ...copiedAt(0) })],
  ['accepts a removal', fine('being removed'), itsJob({ removing: true }), noState],
  ['accepts a run', fine('running now'), state({ running: true })],
  ['does not yet accept a retry', bad(/failed once, running now/), state({ running: true, failCount: 1 })],
  ['names a disabled job, without a tick', { title: /^0 of 1 .* OK, 1 disabled/, tone: 'plain', states: ['disabled'] }, itsJob({ disabled: true })],
  ['warns of a late job', bad('overdue'), state({ nextSync: ago(HOUR) })],
  ['does not accept a run that has made no copy for an hour', bad('overdue, running for 1 h'), state(HANGING)],
  ['names the job that holds up a late one', { states: [/running for/, 'overdue, waits for job 110-0'] }, otherJob('110-0', {}, HANGING), state(REQUESTED)],
  ['does not accept a first run as a copy', bad('not copied yet, running now'), state({ running: true, ...copiedAt(0) })],
  ['quotes a failure', bad(/^failed 2 times: .*broken/), state({ failCount: 2, error: 'broken' })],
  ['says that the target is offline', bad(/once, target offline/), state({ failCount: 1, nextSync: 0 })],
  ['warns of a bind mount', { lines: [/103.* may not come back/, /Not replicated.*103/] }, disks(103, { mp0: '/srv,mp=/srv,replicate=0' })],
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

test('a failed replication is not shown with the whole command line of its ssh', async () => {
  const world = fourNodes();
  const error =
    "command '/usr/bin/ssh -e none -o BatchMode=yes root@10.0.0.3 -- pvesr prepare-local-job 103-0' failed: exit code 255";
  world.states = [{ ...world.states[0]!, failCount: 3, error }];
  for (const command of ['cluster status', 'replication list']) {
    const card = JSON.stringify(await answerOf(command, {}, world));
    expect(card).toMatch(/command 'ssh …' failed: exit code 255/i);
    expect(card).not.toContain('BatchMode');
  }
});
