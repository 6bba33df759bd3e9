import type { World } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';

/** Resolves the newest request once its run has ended in any way. Replication goes on meanwhile. */
export async function endOfRun(world: World) {
  const end = world.slack.waitFor(async () => {
    const request = await world.request();
    return ['done', 'failed', 'in-doubt'].includes(request.state) ? request : undefined;
  }, 'the end of the run');
  const request = await withRounds(world.simulator, end);
  await world.settled();
  return request;
}
