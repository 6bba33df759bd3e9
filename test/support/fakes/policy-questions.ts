import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inject } from 'vitest';
import { loadPolicies, type PolicyAction, type PolicyOptions } from '../../../policies/index.ts';
import { Failed } from '../../../src/core/failure.ts';
import type {
  PolicyCircumstances,
  PolicyJudge,
  PolicyQuestion,
  PolicyResource,
} from '../../../src/core/people/policy.ts';

/** A small named world for questions of policy: the people, the things and the ordinary Tuesday they meet on. */

export const someActions: readonly PolicyAction[] = [
  { action: 'ct.list', risk: 'read' },
  { action: 'ct.start', risk: 'routine' },
  { action: 'ct.create', risk: 'disruptive' },
  { action: 'ct.destroy', risk: 'destructive' },
  { action: 'run.cancel', risk: 'control' },
];

export const robotoff: Extract<PolicyResource, { type: 'Guest' }> = {
  type: 'Guest',
  cluster: 'ovh',
  vmid: 103,
  name: 'robotoff',
  node: 'ovh1',
  tags: ['prod', 'ml'],
  pool: 'web',
  protected: false,
};

export const request = (over: Partial<Extract<PolicyResource, { type: 'Request' }>> = {}): PolicyResource => ({
  type: 'Request',
  cluster: 'ovh',
  id: 'r1',
  requester: 'olga',
  command: 'ct destroy',
  action: 'ct.destroy',
  risk: 'destructive',
  person: '',
  ...over,
});

/** Tuesday, 14:02, nobody has said anything yet. */
export const tuesday: PolicyCircumstances = {
  platform: 'slack',
  channel: 'C1',
  risk: 'routine',
  riskCodes: [],
  weekday: 2,
  minuteOfDay: 14 * 60 + 2,
  approvals: {},
  approvers: 0,
  confirmed: false,
  typed: false,
  secondFactor: false,
  proven: false,
  reason: '',
  readonly: false,
  early: false,
};

const people: Readonly<Record<string, readonly string[]>> = {
  nobody: [],
  vera: ['viewer'],
  olga: ['operator', 'viewer'],
  otto: ['operator', 'viewer'],
  ada: ['admin', 'operator', 'viewer'],
};

export function ask(
  who: string,
  action: string,
  resource: PolicyResource = robotoff,
  over: Partial<PolicyCircumstances> = {},
): PolicyQuestion {
  return { person: { id: who, roles: people[who] ?? [] }, action, resource, context: { ...tuesday, ...over } };
}

/** A question by one of the bot's own schedules. */
export function asksItself(
  schedule: string,
  action: string,
  resource: PolicyResource = robotoff,
  over: Partial<PolicyCircumstances> = {},
): PolicyQuestion {
  const person = { id: `automation:${schedule}`, roles: [], schedule };
  return { person, action, resource, context: { ...tuesday, ...over } };
}

/** Votes of so many operators. */
export const votesOf = (count: number, role = 'operator') => ({ approvals: { [role]: count }, approvers: count });

export function judge(over: Partial<PolicyOptions> = {}): PolicyJudge {
  return loadPolicies({ preset: 'team', roles: {}, actions: someActions, ...over });
}

/** A folder with site policies, file by file, which tests may share. It is removed after the run. */
export function site(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(inject('compiled'), 'site-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

/** Why loading was refused. */
export function refusal(load: () => unknown): string {
  try {
    load();
  } catch (error) {
    if (error instanceof Failed) return error.why;
    throw error;
  }
  throw new Error('the policies loaded, but should not have');
}
