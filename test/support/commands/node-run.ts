import {
  type Json,
  type NodeCall,
  type Plan,
  type PlannedStep,
  planFingerprint,
} from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';

export type LooseArgs = { readonly [name: string]: Json };

/** A call that the compiler does not hold to its verb, for tables of verbs and for wrong arguments. */
export const looseCall = (call: Omit<NodeCall, 'verb' | 'args'> & { verb: string; args: LooseArgs }) =>
  call as NodeCall;

export const argsOfCall = ({ args }: NodeCall): LooseArgs => args;

/** A call to ovh1 about CT 103. */
export const nodeCall = (verb: string, args: LooseArgs = {}, more: Partial<NodeCall> = {}): NodeCall =>
  looseCall({ cluster: 'off', node: 'ovh1', verb, args: { vmid: 103, ...args }, ...more });

/** An approved request whose run does these steps: Oscar lets Bob into CT 103. */
export function approvedRequest(steps: readonly PlannedStep[], more: Partial<RequestRecord> = {}): RequestRecord {
  const plan: Plan = {
    command: 'ssh grant',
    version: 1,
    cluster: 'off',
    target: { kind: 'guest', id: '103', name: 'web' },
    title: 'Let bob into CT 103',
    intent: {},
    guards: [],
    observations: [],
    risks: [],
    steps,
    reserves: [],
    locks: ['guest/off/103'],
  };
  return {
    id: 'r1',
    state: 'approved',
    cluster: 'off',
    command: 'ssh grant',
    action: 'ssh.grant',
    risk: 'disruptive',
    options: {},
    requester: 'oscar',
    actor: { platform: 'web', id: 'oscar', name: 'Oscar' },
    place: { platform: 'web', channel: 'ops' },
    plan,
    fingerprint: planFingerprint(plan),
    votes: [],
    createdAt: 0,
    expiresAt: 1,
    left: [],
    note: '',
    ...more,
  };
}
