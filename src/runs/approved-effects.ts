import type { Cluster } from '../core/cluster.ts';
import { fail } from '../core/failure.ts';
import {
  canonical,
  type Effect,
  type Filling,
  fillHoles,
  isApiCall,
  isNodeCall,
  type Json,
  MARKER,
  type Plan,
  type Probe,
} from '../core/plan.ts';
import { revertsStep } from './settings-left.ts';

/**
 * The writer a run gets: it does the effects of its approved plan and no others, with the named holes filled.
 * An effect that is not in the plan is a bug or an attack; either way it is not sent. `by` is written behind
 * the run's marker in what Proxmox keeps; it is not approved, since it tells who did.
 */
export function approvedWriter(writer: Cluster, plan: Plan, filling: Filling, by = ''): Cluster {
  const allowed = new Set<string>();
  for (const step of plan.steps) for (const { call } of [step, ...(step.undo ?? [])]) allowed.add(canonical(call));
  const isApproved = (call: Effect): boolean =>
    allowed.has(canonical(call)) || (isApiCall(call) && plan.steps.some((step) => revertsStep(call, step)));
  return {
    name: writer.name,
    followTask: (upid, onLog) => writer.followTask(upid, onLog),
    probe: async (probe, trace) =>
      writer.probe(filled(probe, filling, `probe ${probe.kind}`) as unknown as Probe, { ...trace, ...filling }),
    async send(call, onLog) {
      if (writer.name !== plan.cluster || !isApproved(call)) {
        fail('internal', {
          what: `${effectName(call)} was not done`,
          why: 'the approved plan does not hold this call',
          next: 'please report this: Bascule never runs anything outside a plan',
          sent: 'no',
        });
      }
      return writer.send(filled(signed(call, by), filling, effectName(call)) as unknown as Effect, onLog);
    },
  };
}

function signed(call: Effect, by: string): Effect {
  if (!isApiCall(call) || by === '') return call;
  const sign = (value: Json): Json => (typeof value === 'string' && value.endsWith(MARKER) ? `${value} ${by}` : value);
  const params = Object.entries(call.params).map(([name, value]) => [name, sign(value)] as const);
  return { ...call, params: Object.fromEntries(params) as typeof call.params };
}

function filled(value: Effect | Probe, filling: Filling, name: string): Json {
  try {
    return fillHoles(value as unknown as Json, filling);
  } catch (error) {
    return fail(
      'internal',
      {
        what: `${name} was not done`,
        why: 'it counts time from an approval, and this run has none',
        next: 'please report this',
        sent: 'no',
      },
      error,
    );
  }
}

/** For people: `POST /nodes/ovh1/lxc`, `ct.keys.set on ovh1`, `entry alice of links`. */
function effectName(effect: Effect): string {
  if (isApiCall(effect)) return `${effect.method} ${effect.path}`;
  if (isNodeCall(effect)) return `${effect.verb} on ${effect.node}`;
  return `entry ${effect.key} of ${effect.shelf}`;
}
