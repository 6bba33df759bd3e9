import { join } from 'node:path';
import { migrate } from '../../adapters/store/migrations.ts';
import { openSqlite } from '../../adapters/store/sqlite.ts';
import type { Cluster } from './bots.ts';
import { inProcess, inTurns } from './in-process.ts';
import { openLargeCluster } from './large-cluster.ts';
import { manyRequests } from './many-requests.ts';
import type { Row } from './table.ts';

/** Two bots on SQLite in turns, one with 100,000 requests behind it and one with 100. Argument: a folder. Prints rows. */

async function botWith(requests: number, cluster: Cluster) {
  const file = join(process.argv[2]!, `requests-${requests}.sqlite`);
  const db = openSqlite(file);
  await migrate(db);
  await manyRequests(db, requests, Date.now() - 7 * 86_400_000);
  await db.destroy();
  return inProcess(file, cluster);
}

const cluster = await openLargeCluster({ nodes: 3, guests: 10, type: 'lxc' });
const [many, few] = [await botWith(100_000, cluster), await botWith(100, cluster)];
const questions: Record<string, (bot: typeof few) => Promise<number>> = {
  'approval list state:all': (bot) => bot.asks('approval list state:all', /\d+ /),
  'completion of ids': (bot) => bot.completes('approval show', 'id', 'r'),
};
const rows: Row[] = [];
for (const [name, ask] of Object.entries(questions)) {
  const sides = await inTurns(
    50,
    () => ask(many),
    () => ask(few),
  );
  rows.push({ what: `${name}, 100,000 requests against 100, p50`, ...sides, aim: 2 });
}
await Promise.all([many.stop(), few.stop(), cluster.close()]);
process.stdout.write(`${JSON.stringify(rows)}\n`);
