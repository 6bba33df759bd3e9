import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { InitialAccessRequest } from './access.ts';
import type { CtCreateIntent } from './intent.ts';

/**
 * Fills in who gets access. `github:` alone means the one who asks. A requester's container comes with access for them;
 * where that is impossible and they did not ask for it, they get the container all the same, and the cards say why.
 */
export async function planWithOwnAccess<R extends InitialAccessRequest>(
  wanted: R,
  { asker, everything, nodes, previous }: PlanContext<CtCreateIntent>,
  plan: (wanted: R) => Promise<PlanBody<CtCreateIntent>>,
): Promise<PlanBody<CtCreateIntent>> {
  const own = { ...wanted, person: wanted.person ?? [asker.id] };
  if (!asker.isRequester) return plan(wanted.github === undefined ? wanted : own);
  const isAskedFor = (wanted.person ?? wanted.github ?? wanted.sudo ?? wanted.for ?? wanted.until) !== undefined;
  if (isAskedFor || previous?.intent.access) return plan(own);
  let noLogin = previous?.intent.noLogin;
  if (!previous) {
    try {
      if ((await everything.nodes()).some(({ name }) => nodes.has(name))) return await plan(own);
      noLogin = 'The bot has no node account';
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      noLogin = error.failure.parameters?.['github'] ? 'That needs github:LOGIN in the request' : error.why;
    }
  }
  const body = await plan(wanted);
  return { ...body, intent: { ...body.intent, noLogin } };
}
