import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { PolicyNeed } from '../../../../src/core/people/policy.ts';
import type { RequestRecord, StepRecord, Vote } from '../../../../src/core/plans/request.ts';
import { cardTextAsString, withRoot } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

/** One request from the question to each of its ends, as people read it. */

const FROM = Date.parse('2026-12-22T20:02:00+01:00');
const plan = await planOf('ct create', { hostname: 'newbie', node: 'ovh1' }, fourNodes());
const request: RequestRecord = {
  id: 'k3f2bqsj',
  state: 'waiting',
  cluster: 'off',
  command: 'ct create',
  action: 'ct.create',
  risk: 'routine',
  options: { hostname: 'newbie' },
  requester: 'alice',
  actor: { platform: 'slack', id: 'U000ALICE', name: 'alice' },
  place: { platform: 'slack', channel: 'C000OPS' },
  plan,
  fingerprint: 'f1',
  votes: [],
  createdAt: FROM,
  expiresAt: FROM + 3_600_000,
  left: [],
  note: '',
};
const approved = { person: 'oscar', kind: 'approve', fingerprint: 'f1' } as Vote;
const needs: readonly PolicyNeed[] = [{ kind: 'approvals', role: 'operator', need: 1, have: 0 }];
const step = (name: string, state: StepRecord['state'], note = ''): StepRecord => ({
  name,
  says: { create: 'Creating CT 100', start: 'Starting CT 100' }[name] ?? name,
  state,
  note,
  sent: 1,
  startedAt: 0,
  endedAt: state === 'intent' ? undefined : 72_000,
});

/** Title, lines, progress, code and buttons; details and footer are folded or small. */
function reads(more: Partial<RequestRecord>, scenario: Partial<RequestCardContext> = {}): readonly string[] {
  const card = requestCard(
    { ...request, ...more },
    {
      command: commandNamed('ct create') as ChangeCommand,
      requester: 'alice',
      nameOf: (id) => id.charAt(0).toUpperCase() + id.slice(1),
      approvers: () => 'Oscar or Nina',
      zone: 'Europe/Paris',
      now: FROM,
      root: '/pve ',
      verdict: { needs: [], why: '' },
      steps: [],
      ...scenario,
    },
  );
  const { actions = [], code = [], lines = [], progress, title } = card;
  const bar = progress ? [`${progress.done}/${progress.total} ${progress.says}`] : [];
  const shown = actions.filter(({ isInDetails }) => !isInDetails);
  const buttons = shown.length > 0 ? [shown.map(({ label }) => `[${label}]`).join(' ')] : [];
  return [title, ...lines.map(cardTextAsString), ...bar, ...code, ...buttons].map((line) => withRoot(line, '/pve '));
}

test('a run that waits between two steps says for what, outside of Details', () => {
  const log = 'waiting: CT 112 is locked (backup)';
  expect(reads({ state: 'running' }, { log })).toContain(log);
});

test('waiting for somebody else, who is named, with the time it ends', () => {
  expect(reads({}, { verdict: { needs, why: '' } })).toMatchInlineSnapshot(`
    [
      "Approval needed: create CT 100 newbie on ovh1",
      "2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The template is debian-13-standard_13.1-2_amd64.",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "Requested by Alice. Oscar or Nina can approve until 21:02 CET.",
      "[Approve] [Deny] [Cancel request]",
    ]
  `);
});

test('asked again, with what is new, after one of two has approved', () => {
  const two: readonly PolicyNeed[] = [
    { kind: 'approvals', role: 'operator', need: 2, have: 1 },
    { kind: 'typed-confirmation' },
  ];
  const more = { votes: [approved], note: 'new since the last plan: HA keeps the guest off' };
  expect(reads(more, { verdict: { needs: two, why: '' }, approvers: () => 'Nina' })).toMatchInlineSnapshot(`
    [
      "Approval needed: create CT 100 newbie on ovh1",
      "Asked again: new since the last plan: HA keeps the guest off",
      "2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The template is debian-13-standard_13.1-2_amd64.",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "Requested by Alice. Oscar approved. This needs 1 more approval, which Nina can give until 21:02 CET. Alice must also confirm by typing 100.",
      "[Confirm…] [Approve] [Deny] [Cancel request]",
    ]
  `);
});

test('on hold while nothing may be changed: it can only be denied or cancelled', () => {
  const why = 'The bot is in read-only mode.';
  expect(reads({}, { verdict: { needs: [], why } })).toMatchInlineSnapshot(`
    [
      "On hold: create CT 100 newbie on ovh1",
      "2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The template is debian-13-standard_13.1-2_amd64.",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "This cannot run now: The bot is in read-only mode.",
      "Requested by Alice. The request stays open until 21:02 CET.",
      "[Deny] [Cancel request]",
    ]
  `);
});

test('approved, but another run has the guest', () => {
  const more = { state: 'approved', votes: [approved], note: 'waits for run 7dm2k9xq on the same guest' } as const;
  expect(reads(more)).toMatchInlineSnapshot(`
    [
      "Approved, not started yet: create CT 100 newbie on ovh1",
      "Waits for run 7dm2k9xq on the same guest",
      "2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The template is debian-13-standard_13.1-2_amd64.",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "[Cancel request]",
    ]
  `);
});

test('running, and asked to stop', () => {
  const steps = [step('create', 'done'), step('start', 'intent')];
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

test('failed and undone, with the reason in the words of Proxmox', () => {
  const note = 'start failed: startup for container 100 failed';
  const steps = [step('create', 'undone'), step('start', 'failed', 'startup for container 100 failed')];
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
  expect(reads(more, { steps: [step('create', 'failed', 'the task was killed')] })).toMatchInlineSnapshot(`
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
  const scenario = { steps: [step('create', 'failed', 'killed')], adminLogin: 'nina' };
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
  const steps = [step('create', 'in-doubt', 'the connection was cut')];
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
