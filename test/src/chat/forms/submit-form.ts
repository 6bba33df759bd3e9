import type { World } from '../../../support/fakes/bot-world.ts';
import type { SlackView } from '../../../support/platforms/slack.ts';

/** Submits as Oscar; resolves what stands below the fields. */
export async function submitted(world: World, view: SlackView, values: Readonly<Record<string, string>>) {
  const named = Object.fromEntries(Object.entries(values).map(([name, value]) => [`field-${name}`, value]));
  const sent = await world.slack.user('U000OSCAR').submits(view, named);
  await sent.acked();
  return sent.errors;
}
