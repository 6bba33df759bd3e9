import type { PlannedSizes } from '../core/changes/change.ts';
import type { Command } from '../core/commands/command.ts';
import type { PolicyJudge, PolicyResource, PolicyVerdict } from '../core/people/policy.ts';
import { type PolicyGuest, type PolicyScene, policyQuestion, requestResource } from './policy-questions.ts';

type CommandToJudge = Pick<Command, 'name' | 'action' | 'risk'>;

/** Makes up a guest that has nothing which a policy might single out. */
export const plainGuestResource = (cluster: string): PolicyGuest => ({
  type: 'Guest',
  cluster,
  vmid: 100,
  name: '',
  node: '',
  tags: [],
  protected: false,
});

/** Asks the policies as the bot does: first about the cluster, and then, for a change, about the guest in its plan. */
export function verdictForCommand(
  judge: PolicyJudge,
  { name, action, risk }: CommandToJudge,
  scene: PolicyScene,
  guest: PolicyGuest,
  sizes?: PlannedSizes,
): PolicyVerdict {
  const { cluster } = guest;
  const ask = (resource: PolicyResource, early: boolean) =>
    judge.decide(policyQuestion(scene, action, risk, resource, { early }));
  if (risk === 'control' && /^(alert|readonly)\./.test(action)) return ask({ type: 'Cluster', cluster }, false);
  if (risk === 'control')
    return ask(requestResource({ cluster, id: '', requester: 'another', command: name, action, risk }), false);
  const first = ask({ type: 'Cluster', cluster }, true);
  if (risk === 'read' || first.answer === 'denied') return first;
  const verdict = judge.decide(policyQuestion(scene, action, risk, guest, { sizes }));
  if (action !== 'person.remove' || !scene.person.roles.includes('admin')) return verdict;
  const given = { noOtherApprover: true, typed: true, confirmed: true };
  const alone = judge.decide(policyQuestion(scene, action, risk, guest, given));
  if (alone.answer !== 'allowed' || !verdict.needs.some(({ kind }) => kind === 'approvals')) return verdict;
  return { ...verdict, why: 'If only the person concerned could approve, typing their name is enough' };
}
