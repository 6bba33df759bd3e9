import type { Roster } from '../core/spread.ts';

/**
 * Who should have which cluster: even shares, with as few moves as can be. Every bot works it out by itself, and gets
 * the same from the same roster. A bot gets only clusters of its own config, which differs while a change is rolled out.
 */
export function shares({ members, owners }: Roster): ReadonlyMap<string, number> {
  const bots = members.map(({ id, clusters }) => ({ id, knows: new Set(clusters), load: 0 }));
  type Bot = (typeof bots)[number];
  const clusters = [...new Set(members.flatMap((member) => member.clusters))].sort();
  const given = new Map<string, Bot>();
  const give = (cluster: string, bot: Bot) => {
    const before = given.get(cluster);
    if (before) before.load -= 1;
    bot.load += 1;
    given.set(cluster, bot);
  };
  const idlest = (cluster: string) =>
    bots.filter(({ knows }) => knows.has(cluster)).reduce((best, bot) => (bot.load < best.load ? bot : best));

  for (const cluster of clusters) {
    const owner = bots.find(({ id }) => id === owners.get(cluster));
    if (owner) give(cluster, owner);
  }
  for (const cluster of clusters) if (!given.has(cluster)) give(cluster, idlest(cluster));
  for (;;) {
    const busiestFirst = [...given].sort(([, a], [, b]) => b.load - a.load);
    const [moves] = busiestFirst.find(([cluster, { load }]) => load - idlest(cluster).load > 1) ?? [];
    if (moves === undefined) return new Map([...given].map(([cluster, { id }]) => [cluster, id]));
    give(moves, idlest(moves));
  }
}
