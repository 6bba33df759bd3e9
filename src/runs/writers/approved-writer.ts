import type { ClusterWriter } from '../../core/cluster/cluster.ts';
import { fail } from '../../core/failure.ts';
import { isRecoveryCallOfStep } from '../../core/operations/guest/recovery-calls.ts';
import {
  canonicalJson,
  type Effect,
  fillPlaceholders,
  isApiCall,
  isNodeCall,
  type Json,
  type PlaceholderValues,
  type Plan,
  type Probe,
  RUN_MARKER,
} from '../../core/plans/plan.ts';
import { isRevertOfStep } from '../undo/pending-settings.ts';

/**
 * The writer that a run gets: it does the effects of its approved plan and no others, with the named holes filled.
 * An effect that is not in the plan is a bug or an attack; either way it is not sent. `signedBy` is written behind the
 * run's marker in what Proxmox keeps. It is no part of the approved plan, since it names those who approved.
 */
export function restrictToApprovedPlan(
  writer: ClusterWriter,
  plan: Plan,
  filling: PlaceholderValues,
  signedBy = '',
): ClusterWriter {
  const allowed = new Set<string>();
  for (const step of plan.steps)
    for (const part of [step, step.afterwards, ...(step.undo ?? [])]) if (part) allowed.add(canonicalJson(part.call));
  const isApproved = (call: Effect): boolean =>
    allowed.has(canonicalJson(call)) ||
    (isApiCall(call) && plan.steps.some((step) => isRevertOfStep(call, step) || isRecoveryCallOfStep(call, step)));
  return {
    name: writer.name,
    followTask: (upid, onLog) => writer.followTask(upid, onLog),
    probe: async (probe, trace) =>
      writer.probe(withHolesFilled(probe, filling, `probe ${probe.kind}`) as unknown as Probe, {
        ...trace,
        ...filling,
      }),
    async send(call, onLog) {
      if (writer.name !== plan.cluster || !isApproved(call)) {
        fail('internal', {
          what: `${describeEffect(call)} was not done`,
          why: 'the approved plan does not hold this call',
          next: 'please report this: Bascule never runs anything outside a plan',
          sent: 'no',
        });
      }
      return writer.send(
        withHolesFilled(withSignature(call, signedBy), filling, describeEffect(call)) as unknown as Effect,
        onLog,
      );
    },
  };
}

function withSignature(call: Effect, signedBy: string): Effect {
  if (!isApiCall(call) || signedBy === '') return call;
  const sign = (value: Json): Json => {
    if (typeof value === 'string' && value.endsWith(RUN_MARKER)) return `${value} ${signedBy}`;
    return value;
  };
  const params = Object.entries(call.params).map(([name, value]) => [name, sign(value)] as const);
  return { ...call, params: Object.fromEntries(params) as typeof call.params };
}

function withHolesFilled(value: Effect | Probe, filling: PlaceholderValues, name: string): Json {
  try {
    return fillPlaceholders(value as unknown as Json, filling);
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

/** Names an effect for people: `POST /nodes/ovh1/lxc`, `ct.keys.set on ovh1`, `entry alice of links`. */
function describeEffect(effect: Effect): string {
  if (isApiCall(effect)) return `${effect.method} ${effect.path}`;
  if (isNodeCall(effect)) return `${effect.verb} on ${effect.node}`;
  return `entry ${effect.key} of ${effect.shelf}`;
}
