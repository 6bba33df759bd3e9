import { describe, expect, test } from 'vitest';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../../src/core/commands/command.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import type { PolicyNeed } from '../../../../src/core/people/policy.ts';
import type { PlanDangerCode } from '../../../../src/core/plans/danger-codes.ts';
import { LEFT_ALONE } from '../../../../src/core/plans/own-work.ts';
import type { Plan, PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord, StepRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { begunStepLines, stepWarningLines } from '../../../../src/requests/cards/step-lines.ts';
import { CT, NODE_CALL, START } from '../../runs/scripted.ts';
import { approvals, guest, sample, vote } from '../samples.ts';

/** What the card of a request claims and offers in each state. cards.test.ts holds the wording of whole cards. */

interface Scenario extends Partial<Omit<RequestCardContext, 'command'>> {
  readonly request?: Partial<RequestRecord>;
  readonly plan?: Partial<Plan>;
  readonly command?: object;
}

function draw(state: RequestRecord['state'], { request, plan, command, ...scenario }: Scenario) {
  const card = requestCard(sample({ state, ...request }, plan), {
    ...{ requester: 'alice', nameOf: (id) => id, approvers: (role) => role, zone: 'UTC', now: START, root: '/pve ' },
    ...{ verdict: { needs: [], why: '' }, steps: [], command: command as RequestCardContext['command'], ...scenario },
  });
  const [lines, details] = [card.lines ?? [], card.details ?? []].map((texts) => texts.map(cardTextAsString));
  const buttons = (card.actions ?? []).map(({ ref, style }) => [ref.split('.')[1], style].join(' ').trim());
  return { ...card, lines, details, buttons, labels: (card.actions ?? []).map(({ label }) => label) };
}

/** A list must match in length, and a pattern stands for a text that it matches. */
type Shown = Record<string, unknown>;
const loosely = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(loosely);
  return value instanceof RegExp ? expect.stringMatching(value) : value;
};
const shows = (state: RequestRecord['state']) => (_: string, scenario: Scenario, shown: Shown) => {
  const card: Shown = draw(state, scenario);
  for (const [key, value] of Object.entries(shown)) expect(card[key], key).toEqual(loosely(value));
};
type Case = readonly [string, Scenario, Shown];

const step = (name: string, more: Partial<PlannedStep> = {}): PlannedStep => ({
  ...startStep(CT),
  name,
  says: name,
  ...more,
});
const row = (name: string, state: StepRecord['state'], more: Partial<StepRecord> = {}): StepRecord => ({
  ...{ name, says: name, state, note: '', sent: 1 },
  ...more,
});
const planOf = (...steps: PlannedStep[]) => ({ plan: { steps } });
/** A stored plan may have any code. */
const risks = (...codes: string[]) => ({
  plan: { risks: codes.map((code) => ({ code: code as PlanDangerCode, says: code })) },
});
const previews = (card: Partial<PlanPreview>) => ({
  command: { preview: () => ({ title: 'Plan', tone: 'plain', ...card }) },
});
const needs = (...missing: PolicyNeed[]) => ({ verdict: { needs: missing, why: '' } });
const votes = (...given: RequestRecord['votes']) => ({ request: { votes: given } });
const facts = (count: number, stands?: string) =>
  Array.from({ length: count }, (_, n) => ({ label: `f${n}`, value: 'v', stands })) as Card['facts'];
const ASKS = /^Requested by alice/;

const click: PolicyNeed = { kind: 'confirmation' };
const oneValidVote = votes(vote('oscar'), vote('nina', 'approve', { fingerprint: 'old' }), vote('ben', 'deny'));
const onlyAdminCases = (
  [
    ['a change', {}, /let an operator/],
    ['what no operator may ask for', { request: { risk: 'destructive' } }, /give more people/],
    ['what needs two admins', needs(approvals(2, { role: 'admin' })), /give more people/],
    ['a change, and has no colleague', { refusedButtons: new Set(['approve'] as const) }, /give more people/],
    ['the reset of a second factor', { request: { action: 'factor.reset' } }, /bascule enrol/],
  ] as const
).map(
  ([what, scenario, next]): Case => [
    `where the only admin asks for ${what}`,
    { ...needs(approvals(1, { role: 'admin' })), lacksOtherAdmin: true, ...scenario },
    { lines: [next, /^Requested by alice\. This needs . approvals? \(admin\) before [^.]*\.$/] },
  ],
);
const withEverything: Scenario = {
  ...previews({ lines: ['a'] }),
  plan: { risks: ['a', 'b', 'b'].map((says) => ({ code: 'sudo' as const, says })), notes: ['see {run}'] },
  rivals: ['rival'],
  request: { options: { reason: 'why' } },
};
const reasonAsFact = previews({ facts: [...facts(1)!, { label: 'For', value: 'why' }] });
const factsInEachPlace = previews({
  lines: ['a'],
  facts: [
    ...facts(2, 'among-guests')!,
    ...facts(1, 'in-summary')!,
    { label: 'Lost', value: 'all', stands: 'among-dangers' },
  ],
  details: ['of {run}'],
});
const dangersOfEachRank = {
  ...previews({ summary: 'will', lines: ['fine'], dangers: [{ code: 'no-undo', says: 'undo' }] }),
  ...risks('prod-tag', 'queued', 'new-code', 'quorum'),
};
const longDanger: Scenario = { plan: { risks: [{ code: 'sudo', says: `${'word '.repeat(150)}end` }] } };
const shortenedPlan = {
  lines: [/./, 'a', /x/, ASKS],
  code: ['ls'],
  wholePlan: { command: '/pve approval show r1', isShortened: true },
  files: [{ name: 'plan-r1-f1.txt', type: 'text/plain', text: `Start CT 103 web\n\na\n${'x'.repeat(601)}\n\nls\n` }],
};

// biome-ignore format: this is a table
describe('waiting', () => test.each<Case>([
  ['for an approval', needs(approvals()), { title: /^Approval needed/, buttons: ['approve primary', 'deny', 'withdraw', 'break-glass'], lines: [/\. operator can approve until/], footer: /alice$/ }],
  ['for that of something destructive', { ...needs(approvals()), request: { risk: 'destructive' } }, { buttons: ['approve danger', 'deny', 'withdraw', 'break-glass'] }],
  ['for a click', needs(click), { title: /^Confirmation needed/, buttons: ['confirm primary', 'withdraw'], labels: ['Run it', /Cancel/], lines: [/alice, who must confirm before/] }],
  ['for a click and an approval', needs(click, approvals()), { title: /^Approval/, labels: ['Confirm', /./, /./, /./, /./], lines: [/can approve until .*\. alice must also confirm\.$/] }],
  ['for the number to be typed', needs({ kind: 'typed-confirmation' }), { buttons: ['confirm danger', 'withdraw'], labels: [/…$/, /./], lines: [/by typing 103 before/] }],
  ['for a reason', needs({ kind: 'reason' }), { buttons: ['confirm primary', 'withdraw'], labels: [/…$/, /./], lines: [/must give a reason before/] }],
  ['for a proof', needs({ kind: 'proof' }), { buttons: ['withdraw'], lines: [/who must prove/] }],
  ['for an approval or a proof', needs(approvals(1, { orProof: true })), { lines: [/Instead, alice can prove/] }],
  ['for the second factor of approvers', needs(approvals(), { kind: 'second-factor', of: 'approvers' }), { lines: [/Each approval needs a second factor/] }],
  ['for that of the requester', needs(approvals(), { kind: 'second-factor', of: 'requester' }), { lines: [/alice must also use the second factor/] }],
  ['for two more of three', { ...needs(approvals(3, { have: 1 })), ...oneValidVote }, { lines: [/alice\. oscar approved\. .* 2 more approvals/], footer: /alice$/ }],
  ['on hold', { verdict: { needs: [], why: 'read-only' } }, { title: /^On hold/, buttons: ['deny', 'withdraw'], lines: [/read-only/, /stays open until/] }],
  ['where no approver sees it', { ...needs(approvals()), isHiddenFromApprovers: true }, { lines: [/Nobody else sees/, ASKS] }],
  ['where nobody may approve', { ...needs(approvals()), refusedButtons: new Set(['approve', 'break-glass']) }, { lines: [/Nobody may approve/, ASKS], buttons: ['deny', 'withdraw'] }],
  ...onlyAdminCases,
  ['where nobody may, and nobody needs to', { ...needs(click), refusedButtons: new Set(['approve']) }, { lines: [ASKS] }],
  ['again', { request: { note: 'it changed\nmore cores' } }, { lines: [/again: it changed$/, 'More cores', ASKS], files: [] }],
  ['with dangers, notes, rivals and a reason', withEverything, { lines: ['⚠️ a', '⚠️ b', 'see r1', 'rival', /: why$/, ASKS], files: undefined }],
  ['with a reason that a fact shows', { ...reasonAsFact, request: { options: { reason: 'why' } } }, { lines: ['For: why', ASKS], details: ['f0: v'] }],
  ['with facts', factsInEachPlace, { lines: ['⚠️ Lost: all', 'a', 'f0: v', ASKS], details: ['f0: v', 'f1: v', 'of r1'] }],
  ['with dangers of each rank', dangersOfEachRank, { tone: 'bad', lines: ['will', '⚠️ quorum', '⚠️ new-code', '⚠️ undo', '⚠️ prod-tag', 'fine', ASKS], details: ['queued'] }],
  ['with one sentence for a note and a danger', { plan: { risks: (['queued', 'sudo'] as const).map((code) => ({ code, says: 'a' })) } }, { lines: ['⚠️ a', ASKS], details: [] }],
  ['with a danger that a chat would cut', longDanger, { lines: [/^⚠️ (word ){95}word$/, /^⚠️ … (word ){54}end$/, ASKS], files: undefined }],
  ['with nothing but a note', { ...previews({ tone: 'warning' }), ...risks('ended') }, { tone: 'plain' }],
  ['with a caution', risks('prod-tag'), { tone: 'warning' }],
  ['with an unknown danger', risks('new-code'), { tone: 'warning' }],
  ['to disrupt', { request: { risk: 'disruptive' } }, { tone: 'warning' }],
  ['to destroy', { request: { risk: 'destructive' } }, { tone: 'bad' }],
  ['to do something else that disrupts', { plan: { also: [{ action: 'ssh.grant', risk: 'disruptive' }] } }, { tone: 'warning' }],
  ['to do to a guest what destroys', { plan: { guests: [guest(103, { actions: [{ action: 'ct.destroy', risk: 'destructive' }] })] } }, { tone: 'bad' }],
  ['with a line to type', previews({ code: ['echo {run}'] }), { code: ['echo r1'] }],
  ['with a script, which is shown as it runs', previews({ code: ['#!/bin/sh', 'echo {run}'] }), { code: ['#!/bin/sh', 'echo {run}'] }],
  ['with a line that just fits', previews({ lines: ['x'.repeat(600)] }), { files: undefined }],
  ['with a line that a chat would cut', previews({ lines: ['a', 'x'.repeat(601)], code: ['ls'] }), shortenedPlan],
  ['with a hundred lines', previews({ code: [Array(100).fill('x').join('\n')] }), { files: undefined }],
  ['with one more', previews({ code: [Array(101).fill('x').join('\n')] }), { files: [expect.anything()] }],
  ['with too many details', previews({ details: Array(16).fill('x'.repeat(99)) }), { lines: [ASKS], details: [/shortened/, ...Array(12).fill(/^x{99}$/), /4 more lines/] }],
  ['with too much text', previews({ code: [Array(40).fill('x'.repeat(99)).join('\n')] }), { code: [/^(x{99}\n){8}.*32 more lines/] }],
])('%s', shows('waiting')));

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
  ['by a click', votes(vote('nina', 'deny'), vote('alice', 'confirm')), { footer: /confirmed by alice$/ }],
  ['by policy', {}, { footer: /asked by alice$/ }],
  ['and waiting for another run', behindAnotherRun, { title: /not started/, lines: ['Waits for r2', 'ovh1 is busy', 'a'], buttons: ['withdraw'] }],
])('%s', shows('approved')));

const undoable = { undo: [{ ...startStep(CT), needsMarker: false }] };
const two = planOf(step('a'), step('b'));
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

const broke = { request: { note: 'it broke' } };
const stoppedBy = (by: string, kind = 'undo') => ({
  audit: [
    { kind: 'run', who: 'bot', body: {} },
    { kind, who: 'bot', body: { stoppedBy: by } },
  ],
});
const independent = planOf(...['a', 'b', 'c'].map((name) => step(name, { alone: true })));
const byHand = planOf(step('a', { byHand: ['pct unlock 103'] }));
const staged = planOf(step('a', { stage: 'ovh1' }), step('b', { stage: 'ovh1' }));
const rebooted = (starts: number[], ...steps: StepRecord[]): Scenario => ({
  plan: {
    steps: [
      nodePowerStep('ovh1', 'reboot', { starts, goes: [103, 104, 105] }),
      ...[103, 104, 106].map((vmid) => ({ ...startStep({ ...CT, vmid }), name: `start ${vmid}` })),
    ],
    guests: [guest(103), guest(104, { isHidden: true }), guest(105), guest(106)],
  },
  ...broke,
  steps,
});
const CLEAN = /nothing to clean up/;

const stillLocked = {
  request: { note: 'it broke\nlocked', left: ['a: locked', 'pct unlock 103'] },
  ...byHand,
  steps: [row('a', 'failed'), row('b', 'undone')],
};
const stoppedAfterFirst: Scenario = {
  ...broke,
  ...independent,
  ...stoppedBy('person'),
  steps: [row('a', 'done'), row('b', 'pending')],
};
const offerToStart = expect.objectContaining({ command: 'ct start', options: { vmid: '103' } });
const offersTheRest: Scenario = {
  request: { note: 'it broke', left: ['pct unlock 103'] },
  ...byHand,
  ...stoppedBy('check'),
  command: { progress: () => ({ lines: ['so far'] }) },
};
const stoppedInStage: Scenario = {
  request: { note: 'it broke', left: ['b: it broke', 'a: is half done'] },
  ...staged,
  ...stoppedBy('person'),
  steps: [row('a', 'done')],
};
const closedByNina = {
  request: { note: 'closed by nina', left: ['a: unknown'] },
  steps: [row('z', 'done'), row('a', 'in-doubt')],
};
const oneStartedOneOff = rebooted(
  [],
  row('reboot', 'done'),
  row('start 103', 'done'),
  row('start 104', 'pending', { result: LEFT_ALONE }),
);
const longNote = Array.from({ length: 40 }, (_, n) => `${n + 10}`.repeat(200)).join('\n');
const wholeNoteAsFile = expect.objectContaining({
  name: 'run-r1.txt',
  text: expect.stringMatching(/^FAILED.*\n(\d{400}\n){40}$/),
});

// biome-ignore format: this is a table
describe('failed', () => test.each<Case>([
  ['before any step', broke, { title: /^FAILED, nothing changed/, tone: 'bad', lines: ['It broke'], code: undefined, offers: undefined }],
  ['and left nothing', { ...broke, steps: [row('start', 'failed', { note: 'it broke' })] }, { title: /^FAILED:/, lines: ['It broke', CLEAN], details: [/start: failed$/] }],
  ['and undone', { ...broke, ...two, steps: [row('a', 'undone'), row('b', 'failed')] }, { title: /^FAILED, undone/, lines: ['It broke'] }],
  ['and its own remains removed', { ...broke, steps: [row('a', 'failed'), row('undo:a:0', 'done')] }, { title: /undone/ }],
  ['and its undo in doubt', { ...broke, steps: [row('a', 'done'), row('undo:a:0', 'in-doubt')] }, { title: /^FAILED:/, tone: 'bad' }],
  ['with something still there', stillLocked, { title: /partly done/, lines: ['It broke', 'Undone: b', /^Still/, 'a: locked', /by hand/], code: ['pct unlock 103'] }],
  ['with nothing undone', { request: { note: 'it broke', left: ['x\ny'] }, steps: [row('a', 'failed')] }, { lines: ['It broke', /^Still/, 'x', 'y'] }],
  ['in some independent steps', { ...broke, ...independent, steps: [row('a', 'done')] }, { title: /^FAILED in part/, lines: ['It broke', /were not undone/] }],
  ['before any independent step', { ...broke, ...independent, steps: [row('a', 'pending'), row('b', 'undone')] }, { title: /undone/ }],
  ['by a stop', stoppedAfterFirst, { title: /^Stopped in part/, lines: ['It broke', /were not undone/, 'Not begun: b; c'], offers: undefined }],
  ['by a stop during the last step', { ...broke, ...planOf(step('a', { alone: true })), ...stoppedBy('person'), steps: [row('a', 'done')] }, { lines: ['It broke', /were not undone/] }],
  ['by a stop, and undone', { ...broke, ...two, ...stoppedBy('person'), steps: [row('a', 'undone')] }, { title: /^Stopped, undone/, lines: ['It broke'] }],
  ['since a check refused one step', { ...broke, ...stoppedBy('check', 'result') }, { title: /^FAILED/, lines: ['It broke', /\/pve ct start vmid:103$/], offers: [offerToStart] }],
  ['by a check, with a command that offers the rest itself', offersTheRest, { lines: ['It broke', 'so far', /by hand/], offers: undefined }],
  ['in a stage', stoppedInStage, { lines: ['It broke', 'a: is half done'] }],
  ['after a step of a stage', { ...broke, ...staged, steps: [row('a', 'done'), row('b', 'failed')] }, { title: /in part/ }],
  ['at the first step of a stage', { ...broke, ...staged, steps: [row('a', 'failed')] }, { title: /^FAILED:/ }],
  ['and closed by a person', closedByNina, { title: /^Closed/, tone: 'plain', lines: [/nina/, 'a: unknown'] }],
  ['in the words of its command', { command: { failedResult: () => ({ title: 'Own' }) } }, { title: 'Own', footer: /^r1/ }],
  ['after a reboot', rebooted([], row('reboot', 'done')), { lines: ['It broke', /still off.*ovh1: 103 web, guests that you may not see\.$/, /node:ovh1/, CLEAN] }],
  ['after a reboot that started one itself', rebooted([104], row('reboot', 'done'), row('start 103', 'pending')), { lines: ['It broke', /: 103 web\.$/, /./, CLEAN] }],
  ['after a reboot that should have started both', rebooted([103, 104], row('reboot', 'done', { result: { notStarted: [103] } })), { lines: ['It broke', /: 103 web\.$/, /./, CLEAN] }],
  ['after a reboot, with one started and one off before', oneStartedOneOff, { lines: ['It broke', CLEAN] }],
  ['after a reboot that was not needed', rebooted([], row('reboot', 'done', { sent: 0 })), { lines: ['It broke', CLEAN] }],
  ['at the reboot', rebooted([], row('reboot', 'failed')), { lines: ['It broke', CLEAN] }],
  ['with more than a chat shows', { request: { note: longNote } }, { lines: [/^10/, /^11/, /shortened.*run show r1/, /^48/, /^49/], files: [wholeNoteAsFile] }],
])('%s', shows('failed')));

describe('in doubt', () =>
  test.each<Case>([
    [
      'with a lock',
      {
        request: { note: 'it is unknown', left: ['x\ny', 'pct unlock 103'] },
        plan: { ...byHand.plan, locks: ['guest/off/103'] },
      },
      {
        title: /UNKNOWN/,
        tone: 'bad',
        lines: ['It is unknown', 'x', 'y', /check 103 web.*cancel id:r1/, /103 web wait/],
        code: ['pct unlock 103'],
      },
    ],
    [
      'about a node',
      {
        request: { note: 'silent' },
        plan: { target: { kind: 'node', id: 'ovh1', name: 'ovh1' } },
        steps: [row('a', 'in-doubt', { note: 'silent' })],
      },
      { lines: ['silent', /check ovh1 in/], code: undefined, details: [/result unknown/] },
    ],
  ])('%s', shows('in-doubt')));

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

test.each<[StepRecord, string[]]>([
  [row('a', 'pending'), []],
  [row('a', 'intent', { startedAt: 0 }), ['… a']],
  [row('a', 'done', { note: 'OK', startedAt: 1000, endedAt: 10_900 }), ['✓ a (9.9 s)']],
  [row('a', 'done', { startedAt: 1000, endedAt: 11_000 }), ['✓ a (10 s)']],
  [row('a', 'undone', { endedAt: 5 }), ['↩ a: undone']],
  [row('a', 'failed', { note: 'full\nmore' }), ['✗ a: full']],
  [row('a', 'failed', { note: 'shown' }), ['✗ a: failed']],
  [row('a', 'in-doubt', { note: 'silent' }), ['? a: silent']],
  [row('a', 'in-doubt'), ['? a: result unknown']],
])('the line of a step: %#', (record, lines) => expect(begunStepLines([record], 'what is shown')).toEqual(lines));

test.each([
  [40, 10, /^✓/],
  [41, 10, /^1 earlier step,/],
])('steps have 820 characters of room: with %i more, there are %i lines', (more, count, first) => {
  // Each line takes three characters beside its words, so the ten take 780 and what the first has more.
  const steps = Array.from({ length: 10 }, (_, n) => row('x'.repeat(n === 0 ? 75 + more : 75), 'done'));
  const lines = begunStepLines(steps);
  expect([lines.length, lines[0]]).toEqual([count, expect.stringMatching(first)]);
});

test('an early step that is done or undone gives way, and one whose undo failed stays', () => {
  const early = [row('a', 'done'), row('b', 'undone'), row('c', 'undo-failed', { note: 'locked' })];
  const lines = begunStepLines([...early, ...Array.from({ length: 20 }, () => row('z', 'done'))]);
  expect(lines.slice(0, 3)).toEqual([expect.stringMatching(/^2 earlier steps/), '✗ c', '✓ z']);
});

test('of many steps, the last twenty are shown, and the last five that did not end well', () => {
  const states = (n: number) => (n < 6 ? 'failed' : (['done', 'undone'] as const)[n % 2]!);
  const [count, ...lines] = begunStepLines(Array.from({ length: 30 }, (_, n) => row(`${n}`, states(n))));
  expect(count).toMatch(/^5 earlier/);
  expect(lines.map((line) => Number(/\d+/.exec(line)))).toEqual([
    1,
    2,
    3,
    4,
    5,
    ...Array.from({ length: 20 }, (_, n) => n + 10),
  ]);
});

test.each([
  [13, 13, /^w12$/],
  [14, 13, /and 2 more/],
])('of %i warnings, %i lines are shown, with the name of their step', (count, shown, last) => {
  const warnings = Array.from({ length: count }, (_, n) => `w${n}`);
  const lines = stepWarningLines(sample({}, two.plan), [
    row('a', 'undone', { warnings }),
    row('b', 'done', { warnings }),
  ]);
  expect([lines.length, lines[0], lines.at(-1)]).toEqual([shown, 'Warning (b): w0', expect.stringMatching(last)]);
});
