import { QUORUM_OK } from '../../src/core/text/common-words.ts';
import { openCluster } from './bots.ts';
import type { Sides } from './duel.ts';
import { inProcess, rawCall } from './in-process.ts';

/**
 * `quorum` from the moment the adapter hands it over until its card is ready to be sent, beside one bare
 * GET /cluster/status on a kept-alive connection with the same certificate check. In turns, both in this process.
 * The cluster has a QDevice outside its guests.
 */
export async function quorumAnswer(file: string, thinksMs: number, warmUp: number, count: number): Promise<Sides> {
  const cluster = await openCluster(thinksMs, '192.0.2.9:5403');
  const bot = await inProcess(file, cluster);
  const call = rawCall(cluster, '/cluster/status');
  try {
    const sides = { ours: [] as number[], bare: [] as number[] };
    for (let turn = 0; turn < warmUp + count; turn++) {
      const ours = await bot.asks('quorum', new RegExp(QUORUM_OK));
      const bare = await call.once();
      if (turn < warmUp) continue;
      sides.ours.push(ours);
      sides.bare.push(bare);
    }
    return sides;
  } finally {
    await bot.stop();
    await call.close();
    await cluster.close();
  }
}
