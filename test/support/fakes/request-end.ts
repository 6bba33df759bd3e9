import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { World } from './bot-world.ts';

/** Waits for the newest request of that command to end, whether well or not. */
export async function endOf(world: World, command: string): Promise<RequestRecord> {
  const request = await world.slack.waitFor(async () => {
    const newest = await world.request(command).catch(() => undefined);
    return newest && ['done', 'failed', 'in-doubt'].includes(newest.state) ? newest : undefined;
  }, `the end of ${command}`);
  await world.settled();
  return request;
}
