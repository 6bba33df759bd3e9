import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { rebootStep } from '../../../../src/core/operations/guest/power.ts';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import { completePlan, type Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord, RequestState, StepState } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../../src/core/text/folded.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { messageProblems } from '../../../support/oracles/discord-message.ts';

function memberPlan(vmid: number, reserves: readonly string[]): Plan {
  const name = `a-guest-with-a-rather-long-name-${vmid % 100}`;
  return completePlan({ name: 'ct reboot', version: 1 }, 'off', {
    target: { kind: 'guest', id: String(vmid), vmid, name },
    title: `Reboot CT ${vmid} ${name}`,
    intent: {},
    reserves,
    steps: [rebootStep({ type: 'lxc', node: 'ovh1', vmid, name }, 60)],
  });
}

const result = ({ target }: Plan) => ({
  title: 'It runs',
  tone: 'good',
  lines: ['It was offline.', `Next: ct show vmid:${target.vmid}`],
  details: target.vmid === 102 ? ['It has no agent.'] : [],
  code: [`ssh alice@guest-${target.id}`],
});

/** Each guest has one step, and `rows` are the states of those that have begun. */
function cardOf(
  state: RequestState,
  rows: readonly StepState[],
  { vmids = [101, 102, 103], reserves = [] as string[], audit = [] as object[], typed = {} } = {},
) {
  const plans = vmids.map((vmid) => memberPlan(vmid, reserves));
  const plan = {
    ...plans[0],
    ...joinMembers(plans),
    title: 'Reboot them',
    at: { epochMs: Date.parse('2026-12-30T22:00Z'), zone: 'UTC' },
  };
  const steps = rows.map((state, n) => ({ ...plan.steps[n], state, note: 'out of space '.repeat(9), sent: 1 }));
  const options = { vmid: vmids.join(), at: '2026-12-30 22:00', reason: 'kernel', ...typed };
  const request = {
    id: 'r1',
    state,
    plan,
    options,
    note: '',
    left: [],
    votes: [],
    fingerprint: 'f',
    createdAt: 0,
    actor: {},
  };
  const scenario = {
    steps,
    audit,
    root: '/pve ',
    zone: 'UTC',
    now: 0,
    nameOf: String,
    commandNamed: () => ({ result }),
  };
  return requestCard(request as unknown as RequestRecord, scenario as unknown as RequestCardContext);
}

const times = (count: number, state: StepState) => Array<StepState>(count).fill(state);

test.each<[RequestState, StepState[]]>([
  ['done', times(100, 'done')],
  ['running', [...times(50, 'done'), 'intent']],
  ['failed', [...times(50, 'done'), 'failed']],
  ['failed', times(100, 'failed')],
  ['in-doubt', ['in-doubt']],
])('Slack and Discord show each of 100 guests with the longest numbers (%s, %#)', (state, rows) => {
  const vmids = Array.from({ length: 100 }, (_, index) => 999_999_100 + index);
  const card = cardOf(state, rows, { vmids });
  expect(
    messageProblems({
      content: '',
      embeds: [],
      components: [],
      flags: 0,
      ...JSON.parse(JSON.stringify(renderEmbedMessage(card))),
    }),
  ).toEqual([]);
  for (const shown of [renderCard(card), renderEmbedMessage(card)].map((body) => JSON.stringify(body))) {
    expect(vmids.filter((vmid) => !shown.includes(String(vmid)))).toEqual([]);
    if (state === 'failed') expect(shown).toContain('out of space');
  }
  if (state === 'done') expect(card.files?.[0]?.text).toContain('ssh alice@guest-999999199');
});

test('the rest and the failed guest are offered with the same options, but not for the time that has passed', () => {
  expect(cardOf('failed', ['done', 'failed']).offers?.map(({ label, options }) => [label, options])).toEqual([
    ['Go on with the rest', { vmid: '103', reason: 'kernel' }],
    ['Retry 102', { vmid: '102', reason: 'kernel' }],
  ]);
});

test('a rest whose options hold a secret is offered by its button alone', () => {
  const notes = 'db password=hunter2';
  const { offers, ...shown } = cardOf('failed', ['done', 'failed'], { typed: { notes } });
  expect(offers?.[0]?.options).toMatchObject({ notes });
  expect(JSON.stringify(shown)).not.toContain('hunter2');
});

test('a rest whose names the run still reserves is offered once the unknown result is closed', () => {
  const reserves = ['snapshot/off/103/before'];
  expect(cardOf('in-doubt', ['done', 'in-doubt'], { reserves }).offers).toEqual([]);
  const closed = cardOf('failed', ['done', 'in-doubt'], { reserves });
  expect(closed.title).toBe('Closed, result unknown, 1 of 3 done: reboot them');
  expect(closed.offers).toMatchObject([{ options: { vmid: '103' } }]);
});

test('a store that is older than the run does not claim that a guest was not begun', () => {
  const card = cardOf('in-doubt', ['done', 'intent'], { audit: [{ kind: 'outcome', body: { isUnknown: true } }] });
  expect(card.lines?.join('\n')).toMatch(/103 \S+: result UNKNOWN/);
  expect(card.offers).toEqual([]);
});

test('a line or detail of the result names its guests, unless it holds for all', () => {
  const done = cardOf('done', times(3, 'done'));
  expect(done.lines).toContain('It was offline.');
  expect(done.lines).toContain('Next: ct show vmid:103');
  expect(done.details).toEqual([expect.stringMatching(/^102 \S+: It has no agent/)]);
  const { lines } = cardOf('failed', ['done', 'done', 'failed']);
  expect(lines).toContainEqual(expect.stringMatching(/^101 \S+, 102 \S+: It was offline/));
});

test('a card about trouble has the step of one guest, and Details has those of the others and the rest', () => {
  const vmids = [101, 102, 103, 104];
  const { lines, details } = withLinesFolded(cardOf('failed', ['done', 'done', 'failed'], { vmids }));
  expect(lines?.slice(-2)).toEqual(['Next: ct show vmid:101', 'Details has the steps for the other guests.']);
  expect(details?.slice(0, 2).map(cardTextAsString)).toEqual([
    'Next: ct show vmid:102',
    expect.stringMatching(/^To go on with the rest: /),
  ]);
});
