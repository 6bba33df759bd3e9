import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Name, OPS, PEOPLE, type World } from './bot-world.ts';

/** Presses a button of the newest request that its card does not show; what only that person is told. */
export async function guesses(world: World, who: Name, verb: string): Promise<string> {
  const { id, fingerprint } = await world.request();
  const told: string[] = [];
  await world.bot.receiver.click({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
    place: { platform: 'slack', channel: OPS },
    ref: `${id}.${verb}.${fingerprint.slice(0, 8)}`,
    answers: { reason: 'it burns' },
    reply: async ({ details = [], lines = [], title }) =>
      void told.push(...[title, ...lines, ...details].map(cardTextAsString)),
  });
  return told.join('\n');
}
