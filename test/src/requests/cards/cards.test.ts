import { describe, expect, test } from 'vitest';
import type { Card } from '../../../../src/core/chat/card.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { CT, NODE_CALL } from '../../runs/scripted.ts';
import { vote } from '../samples.ts';
import { approved, reads, stepOfCreate } from './card-as-read.ts';
import { broke, type Case, facts, planOf, previews, row, shows, step, two, votes } from './card-cases.ts';

test('a run that waits between two steps says for what, outside of Details', () => {
  const log = 'waiting: CT 112 is locked (backup)';
  expect(reads({ state: 'running' }, { log })).toContain(log);
});

test('approved, but another run has the guest', () => {
  const more = { state: 'approved', votes: [approved], note: 'waits for run 7dm2k9xq on the same guest' } as const;
  expect(reads(more)).toMatchInlineSnapshot(`
    [
      "Approved, not started yet: create CT 100 newbie on ovh1",
      "Waits for run 7dm2k9xq on the same guest",
      "debian-13-standard, 2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "[Cancel request]",
    ]
  `);
});

test('running, and asked to stop', () => {
  const steps = [stepOfCreate('create', 'done'), stepOfCreate('start', 'intent')];
  expect(reads({ state: 'running' }, { steps })).toMatchInlineSnapshot(`
    [
      "Running, step 2 of 3: create CT 100 newbie on ovh1",
      "1/3 Starting CT 100",
      "[Stop and undo]",
    ]
  `);
  expect(reads({ state: 'running' }, { steps, stopping: true })).toMatchInlineSnapshot(`
    [
      "Stopping: create CT 100 newbie on ovh1",
      "The step that runs now ends first, then what was done is undone.",
      "1/3 Starting CT 100",
    ]
  `);
});

test('denied, cancelled, expired or outdated: nothing was changed', () => {
  const denied = { ...approved, kind: 'deny' } as const;
  expect(reads({ state: 'denied', votes: [denied], note: 'denied by Oscar' })).toMatchInlineSnapshot(`
    [
      "DENIED by Oscar: create CT 100 newbie on ovh1",
      "Nothing was changed.",
    ]
  `);
  expect(reads({ state: 'denied', note: 'Reboots are for Monday to Friday.' })).toMatchInlineSnapshot(`
    [
      "DENIED by policy: create CT 100 newbie on ovh1",
      "Reboots are for Monday to Friday.",
      "Nothing was changed.",
    ]
  `);
  expect(
    reads({ state: 'withdrawn', note: 'any words' }, { audit: [{ kind: 'outcome', who: 'alice', body: {} }] }),
  ).toMatchInlineSnapshot(`
    [
      "Cancelled by Alice: create CT 100 newbie on ovh1",
      "Nothing was changed.",
    ]
  `);
  expect(reads({ state: 'expired', note: 'nobody decided in time' })).toMatchInlineSnapshot(`
    [
      "Expired: create CT 100 newbie on ovh1",
      "Nobody decided in time",
      "Nothing was changed.",
      "Next: if it is still needed, /pve ct create hostname:newbie",
    ]
  `);
  expect(reads({ state: 'superseded' })).toMatchInlineSnapshot(`
    [
      "Outdated, see the newer card: create CT 100 newbie on ovh1",
      "Nothing was changed.",
    ]
  `);
});

const twoValidVotes = votes(
  vote('oscar'),
  vote('nina'),
  vote('ben', 'approve', { fingerprint: 'old' }),
  vote('alice', 'confirm'),
);
const behindAnotherRun = { request: { note: 'waits for r2\novh1 is busy' }, ...previews({ lines: ['a'] }) };

// biome-ignore format: this is a table
describe('approved', () => test.each<Case>([
  ['by two', twoValidVotes, { title: /starts now/, tone: 'busy', buttons: [], footer: /^r1 · off · asked by alice · approved by oscar, nina$/ }],
  ['by an override', votes(vote('oscar'), vote('nina', 'break-glass')), { footer: /override by nina$/ }],
  ['by a proof', votes(vote('alice', 'confirm'), vote('alice', 'proof')), { footer: /proved by alice$/ }],
  ['by a click', votes(vote('nina', 'deny'), vote('alice', 'confirm')), { footer: /asked by alice · confirmed$/ }],
  ['by policy', {}, { footer: /asked by alice$/ }],
  ['and waiting for another run', behindAnotherRun, { title: /not started/, lines: ['Waits for r2', 'ovh1 is busy', 'a'], buttons: ['withdraw'] }],
])('%s', shows('approved')));

const undoable = { undo: [{ ...startStep(CT), needsMarker: false }] };
const script = {
  ...planOf(step('a', { call: { ...NODE_CALL, verb: 'script.run' } as never })),
  steps: [row('a', 'intent')],
};
const progress = (done: number, total: number, says: RegExp) => ({ done, total, says: expect.stringMatching(says) });

const inSecondStep = { ...two, steps: [row('a', 'done'), row('b', 'intent')], log: 'copying' };

// biome-ignore format: this is a table
describe('running', () => test.each<Case>([
  ['one step that cannot be stopped', {}, { title: /^Running:/, tone: 'busy', buttons: [], lines: [], details: [], progress: progress(0, 1, /ready/) }],
  ['a script beside another step', { ...script, ...planOf(...script.plan.steps, step('b')) }, { labels: ['Stop here'], footer: /^r1/ }],
  ['a script that is asked to stop', { ...script, stopping: true }, { lines: [/asked to end the script/] }],
  ['after an undo step', { ...two, steps: [row('undo:a:0', 'done'), row('b', 'failed')] }, { progress: progress(0, 2, /ready/) }],
  ['one step that can be undone', planOf(step('a', undoable)), { buttons: ['stop danger'], labels: [/undo/] }],
  ['the second of two', inSecondStep, { title: /step 2 of 2/, labels: ['Stop here'], progress: progress(1, 2, /^b$/), details: [/a/, /b/, 'copying'] }],
  ['both at once', { ...two, steps: [row('a', 'intent'), row('b', 'intent')] }, { title: /step 1 of 2/, progress: progress(0, 2, /^a, and 1 more/) }],
  ['after the last', { ...two, steps: [row('a', 'done'), row('b', 'done')] }, { title: /step 2 of 2/, progress: progress(2, 2, /result/) }],
  ['and asked to stop', { ...two, stopping: true, steps: [row('a', 'intent')] }, { title: /^Stopping/, buttons: [], lines: [/The step that.*nothing more begins/] }],
  ['and asked to undo two steps', { ...planOf(step('a', undoable), step('b')), stopping: true, steps: [row('a', 'intent'), row('b', 'intent')] }, { lines: [/The steps that.*undone/] }],
  ['a script', script, { labels: ['Stop'], lines: [/half done/] }],
  ['a script that its node does not stop', { ...script, stopping: true, log: 'The script was not stopped' }, { lines: ['The script was not stopped'], details: [/a/] }],
  ['a script whose stop needs a second person', { ...script, stopping: true, stopNeedsSecondPerson: true }, { title: /^Approval needed to stop/, buttons: ['stop danger'], lines: [/./] }],
  ['with the progress of its command', { command: { progress: () => ({ lines: ['ovh1 is empty'] }) } }, { lines: ['ovh1 is empty'] }],
])('%s', shows('running')));

describe('undoing', () =>
  test.each<Case>([
    [
      'steps',
      { ...two, request: { note: 'it broke' }, steps: [row('a', 'done'), row('undo:b:0', 'done')] },
      { title: /^Undoing/, lines: ['It broke'], buttons: [], progress: progress(1, 2, /Undoing/) },
    ],
    [
      'stages, of which nothing is undone',
      planOf(step('a', { stage: 'ovh1' })),
      { title: /^Ending/, progress: progress(0, 1, /what is left/) },
    ],
  ])('%s', shows('undoing')));

const warned = { steps: [row('a', 'done', { warnings: ['low space'] })] };
const results = (card: Partial<Card>, more = {}) => ({
  command: {
    result: (_: Plan, { over }: { over?: true }) => ({ title: over ? 'Over' : 'Result', tone: 'good', ...card }),
    ...more,
  },
});
const lapse = { card: { title: 'Lapsed' } } as RequestCardContext['lapse'];

// biome-ignore format: this is a table
describe('done', () => test.each<Case>([
  ['by a command that is gone', {}, { title: /^Done/, tone: 'good', lines: [], footer: /^r1/ }],
  ['with notes', { ...results({ lines: ['a'] }), plan: { notes: ['b'] } }, { title: 'Result', lines: ['a', 'b'] }],
  ['with notes alone', { ...results({}), plan: { notes: ['b'] } }, { lines: ['b'] }],
  ['with a warning, by a command that is gone', warned, { lines: [/low space/] }],
  ['with a warning', { ...results({ lines: ['a'] }), ...warned }, { title: /WARNINGS/, tone: 'warning', lines: ['Warning: low space', 'a'], footer: /^r1/ }],
  ['badly, with a warning', { ...results({ tone: 'bad' }), ...warned }, { tone: 'bad', lines: [/low space/] }],
  ['with a warning that the result explains', { ...results({}, { explainsWarning: () => true }), ...warned }, { title: 'Result', tone: 'good' }],
  ['and no longer true', { ...results({}), lapse }, { title: 'Lapsed', footer: /^r1/ }],
  ['and ended by a later run', { ...results({}), lapse, hasResultEnded: true }, { title: 'Over' }],
])('%s', shows('done')));

const NOTHING = /^Nothing was changed/;
const endedBy = (...who: string[]) => ({
  audit: [...who.map((one) => ({ kind: 'outcome', who: one, body: {} })), { kind: 'vote', who: 'ben', body: {} }],
});

// biome-ignore format: this is a table
test.each<[RequestRecord['state'], ...Case]>([
  ['denied', 'by a person', { request: { note: 'denied', votes: [vote('oscar'), vote('nina', 'deny', { reason: 'no' })] } }, { title: /^DENIED by nina/, tone: 'plain', lines: ['"no"', NOTHING] }],
  ['denied', 'by policy', { ...broke, ...previews({ lines: ['a'], facts: facts(1), details: ['b'] }) }, { title: /^DENIED by policy/, lines: ['It broke', NOTHING], details: ['a', 'f0: v', 'b'] }],
  ['withdrawn', 'by a person', { ...broke, ...endedBy('nina', 'bot') }, { title: /^Cancelled by nina/, lines: [NOTHING], details: [] }],
  ['withdrawn', 'by the bot', { ...broke, ...endedBy('bot') }, { title: /^Cancelled:/, lines: ['It broke', NOTHING] }],
  ['expired', 'with a short command', {}, { title: /^Expired/, lines: [NOTHING, /\/pve ct start vmid:103$/] }],
  ['expired', 'with one of 200 characters', { request: { options: { vmid: '1'.repeat(181) } } }, { lines: [NOTHING, /1{181}$/] }],
  ['expired', 'with a longer one', { request: { options: { vmid: '1'.repeat(182) } } }, { lines: [NOTHING] }],
  ['superseded', 'by a new plan', broke, { title: /^Outdated/, lines: [NOTHING] }],
])('%s %s', (state, ...rest) => shows(state)(...rest));
