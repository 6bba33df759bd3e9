import { fingerprint, type Plan } from '../../../src/core/plan.ts';
import type { LinkIntent } from './link-plan.ts';

/**
 * A person proves that a GitHub account is theirs by signing, with one of its keys, a sentence for this request only.
 */

export const isLinkPlan = (plan: Plan): plan is Plan<LinkIntent> => plan.command === 'person add';

/** `id` is that of the request, or the hole `{run}` while it has none. */
export function sentence(plan: Plan<LinkIntent>, id: string): string {
  return `I am ${plan.target.id} and the GitHub account ${plan.intent.login} is mine: request ${id}, plan ${fingerprint(plan)}`;
}

/** The person types this on the machine that has the key. */
export function signCommand(plan: Plan<LinkIntent>, id: string): string {
  const quoted = sentence(plan, id).replaceAll("'", "'\\''");
  return `echo -n '${quoted}' | ssh-keygen -Y sign -n bascule -f ~/.ssh/id_ed25519`;
}

/** The sentence may have been signed in these forms: the echo of some shells prints -n, or ends the line. */
export function spellings(plan: Plan<LinkIntent>, id: string): readonly string[] {
  const text = sentence(plan, id);
  return [text, `${text}\n`, `-n ${text}\n`];
}
