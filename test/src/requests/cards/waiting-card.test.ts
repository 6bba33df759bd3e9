import { describe, expect, test } from 'vitest';
import { effectsOfPlan } from '../../../../src/access/plan-effects.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { PolicyNeed } from '../../../../src/core/people/policy.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import { readConfirmation } from '../../../../src/requests/forms.ts';
import { cases } from '../../../handlers/checks/cases.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { START } from '../../runs/scripted.ts';
import { approvals, sample, vote } from '../samples.ts';

/** What people decide by stands above the buttons of every command. */

const planned = await Promise.all(
  cases.map(async (one) => ({ ...one, plan: await planOf(one.command.name, one.options, one.world(), one.around) })),
);
const planFor = (name: string) => planned.find(({ command }) => command.name === name)!.plan;

function draw(plan: Plan, request: Partial<RequestRecord>, needs: readonly PolicyNeed[] = [approvals()]) {
  const {
    title,
    lines = [],
    details = [],
  } = requestCard(sample({ plan, options: {}, ...request }), {
    ...{ requester: 'alice', nameOf: (id) => id.replace('slack:U1', 'Nina'), approvers: (role) => role },
    ...{ zone: 'UTC', now: START, root: '/pve ', verdict: { needs, why: '' }, steps: [] },
    command: commandNamed(plan.command) as ChangeCommand,
  });
  return { above: [title, ...lines.map(cardTextAsString)].join('\n'), details: details.map(cardTextAsString) };
}

const LOSS = /\b(lost|loses?|delet(e|es|ed)|destroys?|overwrit\w+)\b/i;
const ACCESS = /\b(access|log in|GitHub keys|can then open)\b/i;
const DENIES = /\b(no|not|nothing|never|without)\b/i;

describe.each(planned)('$title', ({ command, options, plan }) => {
  test('shows every option that was typed', () => {
    const { above } = draw(plan, { options });
    for (const value of Object.values(options))
      expect(above.toLowerCase()).toContain(value.replace(/^@/, '').toLowerCase());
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

test.each<[string, Record<string, string>, string | undefined]>([
  ['leave out what the title names', { hostname: 'Web', node: 'ovh10', cluster: 'off' }, undefined],
  ['keep a part of a word in the title', { node: 'ovh1' }, 'node:ovh1'],
  ['keep a value that is in the title by chance', { disk: '100', docker: 'yes' }, 'disk:100 docker:yes'],
  ['keep all clusters', { cluster: 'all' }, 'cluster:all'],
  ['name a person who was mentioned', { person: '<@U1|n>,bob' }, 'person:@Nina,bob'],
  ['name the requester', { person: 'me,mel' }, 'person:@alice,mel'],
  ['keep a text as it was typed', { notes: 'see {run} <@U1>' }, 'notes:"see {run} <@U1>"'],
  ['hide a password', { notes: 'password=hunter2hunter2' }, expect.stringMatching(/^notes:(?!.*hunter2)/)],
])('the options %s', (_, options, shown) => {
  const { above } = draw({ ...planFor('ct create'), title: 'Create CT 100 web on ovh10' }, { options });
  expect(/^Options: (.*)/m.exec(above)?.[1]).toEqual(shown);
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

test.each([
  ['web', '103', true],
  ['web', ' Web ', true],
  ['web', 'web2', false],
  ['', '', false],
])('for guest 103 named "%s", typing "%s" confirms: %s', (name, typed, isRight) => {
  const request = sample({}, { target: { kind: 'guest', id: '103', name, vmid: 103 } });
  expect(readConfirmation(request, [], { typed }).typed).toBe(isRight);
});
