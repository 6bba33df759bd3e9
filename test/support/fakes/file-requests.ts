import { APPROVAL_NEEDED, RUN_IT } from '../../../src/core/text/common-words.ts';
import type { World } from './bot-world.ts';

/** A line that Oscar types, or something else that he does. */
type Act = string | (() => Promise<void>);

/** Resolves the first new card that is not about progress. */
export async function answerTo(world: World, act: Act): Promise<string> {
  // Copies are named after the second of their approval.
  world.clock.passes(2000);
  await world.settled();
  const seen = world.oscar.sees().length;
  await (typeof act === 'string' ? world.oscar.says(act) : act());
  const findAnswer = () =>
    world.oscar
      .sees()
      .slice(seen)
      .find((card) => !/^.*[Oo]pening /.test(card));
  return world.slack.waitFor(async () => findAnswer(), 'an answer');
}

export async function carriesOut(world: World, act: Act, command = 'file restore') {
  const plan = await answerTo(world, act);
  if (plan.includes(APPROVAL_NEEDED)) await world.nina.clicks('Approve');
  else if (plan.includes(`[${RUN_IT}]`)) await world.oscar.runsIt();
  else throw new Error(`That is no plan: ${plan}`);
  return world.becomes('done', command);
}
