import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checks } from '../../../handlers/checks/index.ts';
import { isGuestChange, type PlanChange } from '../../../src/core/changes/change.ts';
import type { PlanCheck } from '../../../src/core/changes/check.ts';
import { changesForCheck, makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import { stagesOfPlan } from '../../../src/core/changes/stages.ts';
import { changesOfPlan, changesOfStep } from '../../../src/core/changes/step-changes.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';
import { canonicalJson, type Plan, type PlanBody } from '../../../src/core/plans/plan.ts';
import { planContext, planOf } from '../../support/commands/call-command.ts';
import { type Case, cases } from './cases.ts';
import type { Danger } from './danger.ts';

/** Every changing command, against every check that its changes call for, in a world where that danger is present. */

/** One guest alone cannot meet these, so several-guests.slow.test.ts tries them. */
const FOR_SEVERAL = ['ha-partners', 'room-for-all'];

const dangers = new Map<PlanCheck, Danger>();
for (const check of checks.filter(({ name }) => !FOR_SEVERAL.includes(name)))
  dangers.set(check, (await import(`./dangers/${check.name}.ts`)).danger);

/** The plan, or the words of its refusal. */
async function outcomeOf(planning: Promise<Plan>): Promise<Plan | string> {
  try {
    return await planning;
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind === 'internal') throw error;
    return `${error.why}\n${plainFailure(error.failure).next}`;
  }
}

function wordsOf(outcome: Plan | string): string {
  if (typeof outcome === 'string') return outcome;
  const { risks, observations, notes = [], guests = [] } = outcome;
  return canonicalJson([risks, observations, notes, guests.map(({ actions }) => actions)]);
}

/** The world of a case with the danger in it; there is none where this change cannot meet the danger. */
function endangered(one: Case, plan: Plan, { arrange }: Danger, change: PlanChange) {
  const world = one.world();
  const guest = world.guests.find(({ vmid }) => isGuestChange(change) && vmid === change.vmid);
  const arranged = arrange({ world, around: one.around, plan, change, guest });
  return arranged === false ? [] : [{ change, world, around: { ...one.around, ...arranged } }];
}

type Endangered = ReturnType<typeof endangered>[number];

async function expectNoticed(one: Case, plan: Plan, check: PlanCheck, { change, world, around }: Endangered) {
  const { said } = dangers.get(check)!;
  // A command that has thought of nothing.
  const careless = {
    ...one.command,
    plan: async () => ({ ...(plan as unknown as PlanBody), risks: [], observations: [], notes: [] }),
  };
  const alone = await outcomeOf(makeCheckedPlan(careless, {}, planContext(world, around), [check]));
  expect(wordsOf(alone), `the check alone, for ${canonicalJson(change)}`).toMatch(said);

  const again = await outcomeOf(planOf(one.command.name, one.options, world, around));
  const goesAhead =
    typeof again !== 'string' && changesOfPlan(again).some((made) => canonicalJson(made) === canonicalJson(change));
  if (goesAhead) expect(wordsOf(again), `the command, for ${canonicalJson(change)}`).toMatch(said);
}

const planned = await Promise.all(
  cases.map(async (one) => ({
    one,
    plan: await outcomeOf(planOf(one.command.name, one.options, one.world(), one.around)),
  })),
);
const tried = new Set<string>();

for (const { one, plan } of planned) {
  describe(one.title, () => {
    test('is planned where nothing speaks against it, and says what each step changes and to which guests', () => {
      if (typeof plan === 'string')
        throw new Error(`refused: ${plan}\nGive it a world in test/handlers/checks/cases.ts.`);
      for (const step of plan.steps) expect(changesOfStep(step), step.name).not.toEqual([]);
      const changed = changesOfPlan(plan).filter(isGuestChange);
      expect(plan.guests?.map(({ vmid }) => vmid)).toEqual(expect.arrayContaining(changed.map(({ vmid }) => vmid)));
    });
    if (typeof plan === 'string') return;

    for (const [check, danger] of dangers) {
      const worlds = changesForCheck(
        check,
        stagesOfPlan(plan).flatMap(({ changes }) => changes),
      ).flatMap((change) => endangered(one, plan, danger, change));
      if (worlds.length === 0) continue;
      tried.add(check.name);
      test(`does not pass the danger of the check ${check.name} in silence`, async () => {
        for (const world of worlds) await expectNoticed(one, plan, check, world);
      });
    }
  });
}

describe('the list of checks', () => {
  test('holds every file of its folder, under that name', () => {
    const files = readdirSync(new URL('../../../handlers/checks/', import.meta.url));
    const names = files.filter((file) => file.endsWith('.ts') && file !== 'index.ts').map((file) => file.slice(0, -3));
    expect(checks.map(({ name }) => name).sort()).toEqual(names.sort());
  });

  test('has none whose danger no command has met above', () => {
    expect(checks.map(({ name }) => name).filter((name) => !tried.has(name))).toEqual(FOR_SEVERAL);
  });
});
