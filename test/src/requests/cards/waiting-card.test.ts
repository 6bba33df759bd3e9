import { describe, expect, test } from 'vitest';
import { effectsOfPlan } from '../../../../src/access/plan-effects.ts';
import type { PolicyNeed } from '../../../../src/core/people/policy.ts';
import type { PlanDangerCode } from '../../../../src/core/plans/danger-codes.ts';
import { asCode } from '../../../../src/core/text/card-text.ts';
import { approvals, guest, vote } from '../samples.ts';
import { approved, reads } from './card-as-read.ts';
import { type Case, facts, previews, type Scenario, shows, votes } from './card-cases.ts';
import { planOf, waitingCard } from './golden-cards.ts';
import { draw, planFor, planned } from './planned-cards.ts';

const LOSS = /\b(lost|loses?|delet(e|es|ed)|destroys?|overwrit\w+)\b/i;
const ACCESS = /\b(access|logs? in|GitHub keys|can then open)\b/i;
const IN_WORDS: Record<string, string> = { sudo: 'sudo', overwrite: 'replace', start: 'started' };
const DENIES = /\b(no|not|nothing|never|without)\b/i;

/** Memory without a unit is in MiB, and a plan says it in GiB. */
function asShown(name: string, value: string): string {
  if (name === 'memory' && Number(value) % 1024 === 0) return `${Number(value) / 1024}g`;
  return (value === 'yes' && IN_WORDS[name]) || value.replace(/^@/, '').toLowerCase();
}

describe.each(planned)('$title', ({ command, options, plan }) => {
  test('shows every option that was typed', () => {
    const { above } = draw(plan, { options });
    const asTyped = above.toLowerCase().replaceAll(/(?<=\d) (g|m|h|d)(ib|inutes?|ours?|ays?)?\b/g, '$1');
    for (const [name, value] of Object.entries(options)) expect(asTyped).toContain(asShown(name, value));
    const all = Object.fromEntries(Object.keys(command.options).map((name) => [name, `my-${name}!`]));
    const withAll = draw(plan, { options: all }).above;
    for (const value of Object.values(all)) expect(withAll).toContain(value);
  });

  test('shows each loss and each right that its steps cause or its details mention', () => {
    const { above, details } = draw(plan, {});
    const effects = effectsOfPlan(plan, () => plan.risks.map(({ code }) => code)).ofPlan;
    if (effects.includes('deletes')) expect(above).toMatch(LOSS);
    if (effects.includes('gives-access')) expect(above).toMatch(ACCESS);
    for (const kind of [LOSS, ACCESS, /\bsudo\b/, /\brights\b/])
      for (const line of details.filter((text) => kind.test(text) && !DENIES.test(text)))
        expect(above, line).toMatch(kind);
  });
});

test('only somebody who decides alone on their own GitHub login is not told to make a call', () => {
  const plan = planFor('person add');
  const own = { requester: plan.target.id };
  const typing = [{ kind: 'typed-confirmation' }] as const;
  expect(draw(plan, own, typing).above).toMatch(/^(?!.*\bcall\b).*is your GitHub account/is);
  const others = [
    draw(plan, own),
    draw(plan, { ...own, votes: [vote('oscar')] }, typing),
    draw(plan, { requester: 'zoe' }, typing),
  ];
  for (const { above } of others) expect(above).toContain(`Call ${plan.target.name}`);
});

const ONE_APPROVAL: readonly PolicyNeed[] = [{ kind: 'approvals', role: 'operator', need: 1, have: 0 }];

test('waiting for somebody else, who is named, with the time it ends', () => {
  expect(reads({}, { verdict: { needs: ONE_APPROVAL, why: '' } })).toMatchInlineSnapshot(`
    [
      "Approval needed: create CT 100 newbie on ovh1",
      "debian-13-standard, 2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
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
      "debian-13-standard, 2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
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
      "debian-13-standard, 2 cores, 2 GiB memory, 8 GiB disk, 10.1.0.100",
      "The guest has no backup job, and does not fail over by itself. Its data is replicated to ovh3 every 5 min.",
      "This cannot run now: The bot is in read-only mode.",
      "Requested by Alice. The request stays open until 21:02 CET.",
      "[Deny] [Cancel request]",
    ]
  `);
});

/** A stored plan may have any code. */
const risks = (...codes: string[]) => ({
  plan: { risks: codes.map((code) => ({ code: code as PlanDangerCode, says: code })) },
});
const needs = (...missing: PolicyNeed[]) => ({ verdict: { needs: missing, why: '' } });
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
  details: [asCode('of {run}')],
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
  ['for that of a plan with a grave danger', { ...needs(click, approvals()), ...previews({ dangers: [{ code: 'loses-changes', says: 'a' }] }) }, { buttons: ['confirm danger', 'approve danger', 'deny', 'withdraw', 'break-glass'] }],
  ['for a click', needs(click), { title: /^Confirmation needed/, buttons: ['confirm primary', 'withdraw'], labels: ['Run it', /Cancel/], lines: [/^\w+ must confirm before/], footer: /asked by alice$/ }],
  ['for a click and an approval', needs(click, approvals()), { title: /^Approval/, labels: ['Confirm', /./, /./, /./, /./], lines: [/can approve until .*\. alice must also confirm\.$/] }],
  ['for the number to be typed', needs({ kind: 'typed-confirmation' }), { buttons: ['confirm danger', 'withdraw'], labels: [/…$/, /./], lines: [/by typing 103 before/] }],
  ['for a reason', needs({ kind: 'reason' }), { buttons: ['confirm primary', 'withdraw'], labels: [/…$/, /./], lines: [/must give a reason before/] }],
  ['for a proof', needs({ kind: 'proof' }), { buttons: ['withdraw'], lines: [/^\w+ must prove/] }],
  ['for an approval or a proof', needs(approvals(1, { orProof: true })), { lines: [/Instead, alice can prove/] }],
  ['for the second factor of approvers', needs(approvals(), { kind: 'second-factor', of: 'approvers' }), { lines: [/Each approval needs a second factor/] }],
  ['for that of the requester', needs(approvals(), { kind: 'second-factor', of: 'requester' }), { lines: [/alice must also use the second factor/] }],
  ['for two more of three', { ...needs(approvals(3, { have: 1 })), ...oneValidVote }, { lines: [/alice\. oscar approved\. .* 2 more approvals/], footer: /alice$/ }],
  ['on hold', { verdict: { needs: [], why: 'read-only' } }, { title: /^On hold/, buttons: ['deny', 'withdraw'], lines: [/read-only/, /stays open until/] }],
  ['where no approver sees it', { ...needs(approvals()), isHiddenFromApprovers: true }, { lines: [/Nobody else sees/, ASKS] }],
  ['where nobody may approve', { ...needs(approvals()), refusedButtons: new Set(['approve', 'break-glass']) }, { lines: [/Nobody may approve/, ASKS], buttons: ['deny', 'withdraw'] }],
  ...onlyAdminCases,
  ['where nobody may, and nobody needs to', { ...needs(click), refusedButtons: new Set(['approve']) }, { lines: [/^\w+ must confirm/] }],
  ['again', { request: { note: 'it changed\nmore cores' } }, { lines: [/again: it changed$/, 'More cores', ASKS], files: [] }],
  ['with dangers, notes, rivals and a reason', withEverything, { lines: ['⚠️ a', '⚠️ b', 'see {run}', 'rival', /: why$/, ASKS], files: undefined }],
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
  ['with long details', previews({ details: Array(16).fill('x'.repeat(499)) }), { lines: [ASKS], details: Array(16).fill(/^x{499}$/), files: undefined }],
  ['with too much text', previews({ code: [Array(40).fill('x'.repeat(99)).join('\n')] }), { code: [/^(x{99}\n){8}.*32 more lines/] }],
])('%s', shows('waiting')));

test('the emergency override is behind Details, but on the card itself for recover', () => {
  const mainButtons = (name: string) =>
    waitingCard(planOf(name))
      .actions?.flatMap(({ isInDetails, label }) => (isInDetails ? [] : `[${label}]`))
      .join(' ');
  expect(mainButtons('ct recover')).toBe('[Approve] [Deny] [Cancel request] [Emergency override…]');
  expect(mainButtons('ct reboot')).toBe('[Approve] [Deny] [Cancel request]');
});
