import { describePolicyNeed } from '../../src/core/people/policy.ts';
import { ask, judge, robotoff, someActions } from '../support/fakes/policy-questions.ts';

export const ONE = '0 of 1 approval from operator';
export const ONE_OR_PROOF = `${ONE}, or the proof of the requester, by a signature, that the account is theirs`;
export const TYPED = 'typed-confirmation';
export const TYPED_ALONE = { noOtherApprover: true, confirmed: true, typed: true };

type Preset = 'team' | 'strict' | 'solo' | 'lead';
const actions = [...someActions, { action: 'person.remove', risk: 'disruptive' } as const];

/** Returns `allowed`, `denied`, or what is still missing. */
export function answer(preset: Preset, who: string, action: string, given: object = {}): string {
  const resource = /^(person|factor)\./.test(action) ? ({ type: 'Cluster', cluster: 'ovh' } as const) : robotoff;
  const verdict = judge({ preset, actions }).decide(ask(who, action, resource, given));
  if (verdict.answer !== 'needs') return verdict.answer;
  return verdict.needs.map((need) => (need.kind === 'approvals' ? describePolicyNeed(need) : need.kind)).join(' and ');
}

export const answersByRole = (preset: Preset, action: string) =>
  ['nobody', 'vera', 'olga', 'ada'].map((who) => answer(preset, who, action));
