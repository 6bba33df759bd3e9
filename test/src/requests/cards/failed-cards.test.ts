import { describe, expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { LEFT_ALONE } from '../../../../src/core/plans/own-work.ts';
import type { StepRecord } from '../../../../src/core/plans/request.ts';
import { CT } from '../../runs/scripted.ts';
import { guest } from '../samples.ts';
import { plan, reads, stepOfCreate } from './card-as-read.ts';
import { broke, type Case, planOf, row, type Scenario, shows, step, two } from './card-cases.ts';

test('failed and undone, with the reason in the words of Proxmox', () => {
  const note = 'start failed: startup for container 100 failed';
  const steps = [stepOfCreate('create', 'undone'), stepOfCreate('start', 'failed', 'startup for container 100 failed')];
  expect(reads({ state: 'failed', note }, { steps })).toMatchInlineSnapshot(`
    [
      "FAILED, undone: create CT 100 newbie on ovh1",
      "Start failed: startup for container 100 failed",
    ]
  `);
});

test('failed with something still there: what it is, and what to type', () => {
  const left = ['create: CT 100 is locked (create)', 'ssh root@ovh1 pct unlock 100'];
  const more = { state: 'failed', note: 'create failed: the task was killed', left } as const;
  expect(reads(more, { steps: [stepOfCreate('create', 'failed', 'the task was killed')] })).toMatchInlineSnapshot(`
    [
      "FAILED, partly done: create CT 100 newbie on ovh1",
      "Create failed: the task was killed",
      "Still there:",
      "create: CT 100 is locked (create)",
      "To check or clear it by hand:",
      "ssh root@ovh1 pct unlock 100",
    ]
  `);
});

test('a team without root logins is told to type it through its own login and sudo', () => {
  const more = { state: 'failed', note: 'create failed', left: ['ssh root@ovh1 pct unlock 100'] } as const;
  const scenario = { steps: [stepOfCreate('create', 'failed', 'killed')], adminLogin: 'nina' };
  expect(reads(more, scenario).at(-1)).toBe('ssh -t nina@ovh1 sudo pct unlock 100');
});

test('a run with an unknown result uses that login too, and names itself in what to type', () => {
  const left = ['ssh root@ovh1 cat 100-r7.json'];
  const steps = [{ ...plan.steps[0]!, byHand: ['ssh root@ovh1 cat 100-{run}.json'] }];
  const shown = reads({ id: 'r7', state: 'in-doubt', left, plan: { ...plan, steps } }, { adminLogin: 'nina' });
  expect(shown).toContain('ssh -t nina@ovh1 sudo cat 100-r7.json');
});

test('what to type is what the plan gives for that, however it begins', () => {
  const byHand = ['ceph osd unset noout', 'To end it: {root}node return'];
  const steps = [{ ...plan.steps[0]!, byHand }];
  const left = ['ssh access of nina stays', ...byHand];
  expect(reads({ state: 'failed', note: 'Failed', left, plan: { ...plan, steps } }).slice(2)).toEqual([
    'Still there:',
    'ssh access of nina stays',
    'To end it: /pve node return',
    'To check or clear it by hand:',
    'ceph osd unset noout',
  ]);
});

test('a run in stages shows its cause once where a leftover has the same words', () => {
  const steps = plan.steps.map((planned) => ({ ...planned, stage: 'ovh1' }));
  const failed = { state: 'failed', note: 'No quorum', left: ['Rebooting ovh1: No quorum'] } as const;
  expect(reads({ ...failed, plan: { ...plan, steps } }).slice(1)).toEqual(['No quorum']);
});

test('not run, since a node went down meanwhile: its name stays as it is', () => {
  const note = 'ovh1 is offline. Nothing was changed\nNext: choose another: node:ovh3';
  expect(reads({ state: 'failed', note })).toMatchInlineSnapshot(`
    [
      "FAILED, nothing changed: create CT 100 newbie on ovh1",
      "ovh1 is offline. Nothing was changed",
      "Next: choose another: node:ovh3",
    ]
  `);
});

test('ended without a known result, and closed by somebody who looked', () => {
  const steps = [stepOfCreate('create', 'in-doubt', 'the connection was cut')];
  const left = ['Creating CT 100: the connection was cut. The step may still take effect'];
  const note = 'it is unknown whether "create" took effect';
  expect(reads({ state: 'in-doubt', note, left }, { steps })).toMatchInlineSnapshot(`
    [
      "Result UNKNOWN: create CT 100 newbie on ovh1",
      "It is unknown whether "create" took effect",
      "Creating CT 100: the connection was cut. The step may still take effect",
      "Next: check 100 newbie in Proxmox, then close this: /pve run cancel id:k3f2bqsj",
      "Until then, other changes to 100 newbie wait.",
    ]
  `);
  const closed = 'its result was unknown; Oscar checked and closed it';
  expect(reads({ state: 'failed', note: closed, left }, { steps })).toMatchInlineSnapshot(`
    [
      "Closed, result unknown: create CT 100 newbie on ovh1",
      "Its result was unknown; Oscar checked and closed it",
      "Creating CT 100: the connection was cut. The step may still take effect",
    ]
  `);
});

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
const outOfSpace = (name: string) => row(name, 'failed', { note: `out of space\nNext: free space for ${name}` });
const withRemedy: Scenario = {
  request: { note: 'a: out of space\nNext: free space for a' },
  steps: [outOfSpace('a')],
};
const withTwoRemedies: Scenario = {
  request: { note: 'a: out of space\nNext: free space for a\nb: out of space\nNext: free space for b' },
  steps: ['a', 'b'].map(outOfSpace),
};
const isOff = { progress: () => ({ lines: ['It is off.', 'Next: start it'] }) };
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
  ['with several lines to type', { request: { note: 'it broke', left: ['pct stop 103', 'pct destroy 103'] }, ...planOf(step('a', { byHand: ['pct stop 103', 'pct destroy 103'] })) }, { lines: ['It broke', /^Details has the lines/], code: undefined, details: [/by hand:$/, 'pct stop 103', 'pct destroy 103'] }],
  ['with nothing undone', { request: { note: 'it broke', left: ['x\ny'] }, steps: [row('a', 'failed')] }, { lines: ['It broke', /^Still/, 'x', 'y'] }],
  ['in some independent steps', { ...broke, ...independent, steps: [row('a', 'done')] }, { title: /^FAILED in part/, lines: ['It broke', /were not undone/] }],
  ['before any independent step', { ...broke, ...independent, steps: [row('a', 'pending'), row('b', 'undone')] }, { title: /undone/ }],
  ['by a stop', stoppedAfterFirst, { title: /^Stopped in part/, lines: ['It broke', /were not undone/, 'Not begun: b; c'], offers: undefined }],
  ['by a stop during the last step', { ...broke, ...planOf(step('a', { alone: true })), ...stoppedBy('person'), steps: [row('a', 'done')] }, { lines: ['It broke', /were not undone/] }],
  ['by a stop, and undone', { ...broke, ...two, ...stoppedBy('person'), steps: [row('a', 'undone')] }, { title: /^Stopped, undone/, lines: ['It broke'] }],
  ['since a check refused one step', { ...broke, ...stoppedBy('check', 'result') }, { title: /^FAILED/, lines: ['It broke', /\/pve ct start vmid:103$/], offers: [offerToStart] }],
  ['by a check, with a command that offers the rest itself', offersTheRest, { lines: ['It broke', 'so far', /by hand/], offers: undefined }],
  ['with a remedy, after which the rest can go on', { ...withRemedy, command: { plansWhatIsLeft: true } }, { lines: [/space$/, 'Next: free space for a', CLEAN], details: [/^To go on with the rest: /, /failed$/], offers: [offerToStart] }],
  ['with a remedy, and a guest that is off', { ...withRemedy, command: isOff }, { lines: [/space$/, CLEAN, 'It is off.', 'Next: start it'], details: [/space$/, 'Next: free space for a', /failed$/] }],
  ['with two remedies', withTwoRemedies, { lines: [/space$/, 'Next: free space for a', 'b: out of space', CLEAN], details: ['b: out of space', 'Next: free space for b', /failed$/, /failed$/] }],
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
