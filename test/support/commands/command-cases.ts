import { expect } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { type Failed, plainFailure } from '../../../src/core/failure.ts';
import { isApiCall } from '../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { commandNamed, expectFittingAdvice, parse } from './call-command.ts';
import { orRefusal } from './outcomes.ts';
import { all, contextOf, type Given, planWith, type Scenario, scenarioWith } from './scenario.ts';

export { contextOf };

/** Assertions on what a command decides itself, before the checks look at its plan. */

export interface CommandScenario extends Scenario {
  readonly options: Record<string, string>;
}

/** An expected object names only the fields that matter. A list is complete, and a pattern stands for a text. */
export type Row = [name: string, expected: unknown, ...given: Given[]];

export const typed =
  (options: Record<string, string>): Given =>
  (scenario) =>
    Object.assign((scenario as CommandScenario).options, options);

const describeRefusal = ({ failure }: Failed) => ({ refused: failure.kind, ...plainFailure(failure) });

function withPatterns(expected: unknown): unknown {
  if (expected instanceof RegExp) return expect.stringMatching(expected);
  if (Array.isArray(expected)) return expected.map(withPatterns);
  if (expected?.constructor !== Object) return expected;
  return Object.fromEntries(Object.entries(expected).map(([key, value]) => [key, withPatterns(value)]));
}

/** The outcome of a refusal is its failure, with the kind as `refused`. */
export async function expectOutcome(ask: (scenario: CommandScenario) => unknown, expected: unknown, ...given: Given[]) {
  const scenario: CommandScenario = { ...scenarioWith(), options: {} };
  all(...given)(scenario);
  const outcome = await orRefusal(() => ask(scenario), describeRefusal);
  expect({ outcome }).toMatchObject({ outcome: withPatterns(expected) });
}

/** The outcome is the plan with its cards, and short forms of its calls, risks and observations. */
export async function expectPlan(name: string, expected: unknown, ...given: Given[]) {
  const command = commandNamed(name) as ChangeCommand;
  const ask = async (scenario: CommandScenario) => {
    const draft = async () => command.plan(parse(command, scenario.options), contextOf(scenario));
    const plan = planWith(
      await draft().catch((error) => {
        expectFittingAdvice(error, command, scenario.options);
        throw error;
      }),
    );
    const preview = command.preview(plan);
    return {
      ...plan,
      refused: false,
      sent: plan.steps.map(({ call }) => isApiCall(call) && call.params),
      dangers: plan.risks.map(({ code }) => code),
      facts: plan.observations.map(({ label, value }) => `${label}: ${value}`),
      preview: { ...preview, summary: cardTextAsString(preview.summary ?? '') },
      result: { offers: undefined, ...command.result(plan, { id: 'r-1', state: 'done', steps: [], left: [] }) },
    };
  };
  await expectOutcome(ask, expected, ...given);
}
