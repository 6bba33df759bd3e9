import { expect } from 'vitest';
import type { PlanChange } from '../../../src/core/changes/change.ts';
import { readGuestsWithDetail } from '../../../src/core/changes/changed-guests.ts';
import type { CheckFindings, PlanCheck } from '../../../src/core/changes/check.ts';
import { createCheckContext, existingVmids, runChecks } from '../../../src/core/changes/checked-plan.ts';
import { type Failed, type FailureKind, plainFailure } from '../../../src/core/failure.ts';
import type { Plan, PlanTarget } from '../../../src/core/plans/plan.ts';
import { orRefusal } from '../../support/commands/outcomes.ts';
import { contextOf, type Given, plan as planned, planWith, scenarioWith } from '../../support/commands/scenario.ts';

/**
 * A row calls one check, without a command, on the four nodes of `fourNodes`. It lists all that the check must find
 * there. The values are worked out from the rule: none is copied from a run.
 */
export type Row = [
  name: string,
  changes: PlanChange | readonly PlanChange[],
  finds: readonly Finding[],
  ...given: readonly Given[],
];

type Finding = Readonly<Record<string, unknown>>;

/** Texts may be reworded, so a row names only the values and words that tell its branch from the others. */
type Words = readonly (string | RegExp)[];

export function textWith(words: Words): unknown {
  const parts = words.map((word) =>
    typeof word === 'string' ? word.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&') : word.source,
  );
  return expect.stringMatching(new RegExp(parts.join('.*'), 's'));
}

export const NOTHING: readonly Finding[] = [];
export const refused = (kind: FailureKind, ...words: Words): Finding[] => [{ refused: kind, text: textWith(words) }];
export const guard = (code: string): Finding => ({ guard: code });
/** `vmid` is null for a danger of no one guest. The items of a danger follow its text, in brackets. */
export const risk = (code: string, vmid: number | null, ...words: Words): Finding => ({
  risk: code,
  vmid,
  text: textWith(words),
});
export const fact = (...words: Words): Finding => ({ fact: textWith(words) });
export const note = (...words: Words): Finding => ({ note: textWith(words) });
export const action = (name: string, level: string, vmid: number, more: object = {}): Finding => ({
  action: name,
  risk: level,
  vmid,
  ...more,
});

function listFindings(findings: CheckFindings) {
  const { guards = [], risks = [], unshownRisks = [], observations = [], notes = [], actions = [] } = findings;
  return [
    ...unshownRisks.map((code) => ({ unshownRisk: code })),
    ...guards.map((code) => guard(code)),
    ...risks.map(({ code, vmid = null, says, items }) => ({
      risk: code,
      vmid,
      text: items ? `${says} [${items.join()}]` : says,
    })),
    ...observations.map(({ label, value }) => ({ fact: `${label}: ${String(value)}` })),
    ...notes.map((text) => ({ note: text })),
    ...actions.map(({ guest, ...rest }) => ({ ...rest, vmid: guest.vmid })),
  ];
}

function describeRefusal({ failure }: Failed): Finding[] {
  const { kind, what, why, next, nodes, needs, passesWithin } = plainFailure(failure);
  const more = JSON.stringify({ nodes, needs, passesWithin });
  return [{ refused: kind, text: `${what}: ${why}. Next: ${next} ${more}` }];
}

/** A plan is about the subject of its first change. */
function targetOf([first]: readonly PlanChange[]): PlanTarget {
  if (first && 'vmid' in first) return { kind: 'guest', id: String(first.vmid), name: '', vmid: first.vmid };
  if (first && 'node' in first) return { kind: 'node', id: first.node, name: first.node, node: first.node };
  return { kind: 'cluster', id: 'off', name: 'off' };
}

/** Returns the findings with the fields that a row does not show. */
export async function findingsOf(check: PlanCheck, changes: readonly PlanChange[], given: readonly Given[]) {
  const scenario = scenarioWith(planned({ target: targetOf(changes) }), ...given);
  const context = contextOf(scenario);
  const plan: Plan = planWith(scenario.plan);
  const guests = await readGuestsWithDetail(existingVmids(changes), context.everything);
  const checkContext = await createCheckContext(context, { plan, changes, what: 'Not done' }, guests);
  return runChecks([check], checkContext);
}

export async function expectFindings(
  check: PlanCheck,
  changes: PlanChange | readonly PlanChange[],
  finds: readonly Finding[],
  ...given: readonly Given[]
): Promise<void> {
  const inspect = async () => (await findingsOf(check, [changes].flat(), given)).flatMap(listFindings);
  expect(await orRefusal(inspect, describeRefusal)).toEqual(finds);
}
