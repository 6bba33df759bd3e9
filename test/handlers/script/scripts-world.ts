import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { type Name, OPS, PEOPLE, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const SECRET = 'hunter2hunter2';
export const UNITS = [
  { guests: [104], restart: ['mongod'], log: ['mongod', 'cron', 'cron.service'] },
  { guests: [102, 200], restart: ['query'] },
];

/** A bot whose nodes allow the scripts and units of its config. */
export async function openScriptsWorld({ cluster, ...more }: WorldOptions = {}) {
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    ...more,
    cluster: { house: { units: UNITS }, ...cluster },
  });
  const allowOnNodes = () => world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
  const runs = () => world.simulator.effects.all.filter(({ kind }) => /^(script\.run|unit\.restart)$/.test(kind));
  const everythingPosted = () => JSON.stringify([world.vera.sees(), world.slack.world.calls]);
  async function minutesPass(count: number): Promise<void> {
    for (let passed = 0; passed < count; passed += 1) {
      world.clock.passes(60_000);
      world.tasks.passes(60_000);
      world.simulator.haRound();
      await world.polls();
    }
  }
  async function suggest(name: Name, command: string, option: string, given = {}, typed = ''): Promise<string[]> {
    const actor = { platform: 'slack', id: PEOPLE[name].slack, name } as const;
    const place = { platform: 'slack', channel: OPS } as const;
    const query = { actor, place, command, option, options: given, typed, limit: 25 };
    return (await world.bot.receiver.complete(query)).map(({ value }) => value);
  }
  allowOnNodes();
  const { alice, oscar, nina, vera } = world;
  async function approved(line: string): Promise<void> {
    await oscar.says(line);
    await nina.clicks('Approve');
  }
  return { world, alice, oscar, nina, vera, approved, allowOnNodes, runs, everythingPosted, minutesPass, suggest };
}
