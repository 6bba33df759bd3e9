import { riskOfPlan } from '../core/changes/risk.ts';
import type { Command } from '../core/commands/command.ts';
import { membersOfPlan } from '../core/plans/members.ts';
import type { Plan } from '../core/plans/plan.ts';
import type { RequestRecord } from '../core/plans/request.ts';

type Asked = Pick<RequestRecord, 'plan' | 'action' | 'risk'>;
export type CommandActions = ReadonlyMap<string, Pick<Command, 'action' | 'risk'>>;

/**
 * Policies never see a request for several guests, only the one that each guest would get alone. So a list neither evades
 * a rule nor needs a wider permit.
 */
export function singleRequestsOf<R extends Asked>(request: R, commands: CommandActions): readonly R[] {
  if (!request.plan.members) return [request];
  return membersOfPlan(request.plan).map(({ plan }) => {
    // No policy permits a command that is gone, but its request can still be cancelled.
    const { action, risk } = commands.get(plan.command) ?? { action: plan.command, risk: request.risk };
    return { ...request, plan, command: plan.command, action, risk: riskOfPlan(risk, plan) };
  });
}

/** Gives the request by which the next steps of a run are judged. `next` is their plan, as it was checked just now. */
export function requestForPart<R extends Asked>(request: R, next: Plan, commands: CommandActions): R {
  const single = singleRequestsOf(request, commands).find(({ plan }) => plan.target.vmid === next.target.vmid);
  if (!single) throw new Error(`${next.title} is no part of ${request.plan.title}`);
  return { ...single, plan: next, partOf: request.plan };
}

/** Every request has an aspect. Were there none, the policies would have nothing to refuse. */
export function atLeastOne<A>([first, ...others]: readonly A[]): readonly [A, ...A[]] {
  if (first === undefined) throw new Error('a request for several guests has no member');
  return [first, ...others];
}
