import { expect } from 'vitest';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { PlanPreview } from '../../../../src/core/commands/command.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { Plan, PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord, StepRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { CT, START } from '../../runs/scripted.ts';
import { sample } from '../samples.ts';

/** A case says what differs from the sample request, and what its card then claims and offers. */
export interface Scenario extends Partial<Omit<RequestCardContext, 'command'>> {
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
export const shows = (state: RequestRecord['state']) => (_: string, scenario: Scenario, shown: Shown) => {
  const card: Shown = draw(state, scenario);
  for (const [key, value] of Object.entries(shown)) expect(card[key], key).toEqual(loosely(value));
};
export type Case = readonly [string, Scenario, Shown];

export const step = (name: string, more: Partial<PlannedStep> = {}): PlannedStep => ({
  ...startStep(CT),
  name,
  says: name,
  ...more,
});
export const row = (name: string, state: StepRecord['state'], more: Partial<StepRecord> = {}): StepRecord => ({
  ...{ name, says: name, state, note: '', sent: 1 },
  ...more,
});
export const planOf = (...steps: PlannedStep[]) => ({ plan: { steps } });
export const previews = (card: Partial<PlanPreview>) => ({
  command: { preview: () => ({ title: 'Plan', tone: 'plain', ...card }) },
});
export const votes = (...given: RequestRecord['votes']) => ({ request: { votes: given } });
export const facts = (count: number, stands?: string) =>
  Array.from({ length: count }, (_, n) => ({ label: `f${n}`, value: 'v', stands })) as Card['facts'];
export const two = planOf(step('a'), step('b'));

export const broke = { request: { note: 'it broke' } };
