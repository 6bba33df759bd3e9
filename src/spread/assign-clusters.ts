import type { BotRoster } from '../core/store/spread.ts';

/**
 * Divides the clusters evenly for `spread`, with the fewest moves, and returns the id of each one's bot. Every bot works
 * this out by itself, and gets the same result from the same roster. A bot gets only clusters of its own config, which
 * differs from the others' while a change is rolled out.
 */
export function assignClusters({ members, owners }: BotRoster): ReadonlyMap<string, number> {
  const bots = members.map(({ id, clusters }) => ({ id, knows: new Set(clusters), load: 0 }));
  type Bot = (typeof bots)[number];
  const clusters = [...new Set(members.flatMap((member) => member.clusters))].sort();
  const assigned = new Map<string, Bot>();
  const assign = (cluster: string, bot: Bot) => {
    const before = assigned.get(cluster);
    if (before) before.load -= 1;
    bot.load += 1;
    assigned.set(cluster, bot);
  };
  const leastLoadedBot = (cluster: string) =>
    bots.filter(({ knows }) => knows.has(cluster)).reduce((best, bot) => (bot.load < best.load ? bot : best));

  for (const cluster of clusters) {
    const owner = bots.find(({ id }) => id === owners.get(cluster));
    if (owner) assign(cluster, owner);
  }
  for (const cluster of clusters) {
    if (!assigned.has(cluster)) assign(cluster, leastLoadedBot(cluster));
  }
  // Clusters move one by one, until no move would make the shares more even.
  for (;;) {
    const busiestFirst = [...assigned].sort(([, a], [, b]) => b.load - a.load);
    const [clusterToMove] = busiestFirst.find(([cluster, { load }]) => load - leastLoadedBot(cluster).load > 1) ?? [];
    if (clusterToMove === undefined) return new Map([...assigned].map(([cluster, { id }]) => [cluster, id]));
    assign(clusterToMove, leastLoadedBot(clusterToMove));
  }
}
