import type { TestCopy } from '../../core/alerts/news.ts';
import { BACKUP_TEST, copyOfTest } from '../../core/backups/restore-tests/verdict.ts';
import { DAY, MINUTE, toMs, toSeconds } from '../../core/basics/time-units.ts';
import { RUNNING_STATES } from '../../core/plans/request.ts';
import type { PollerParts } from './poller-types.ts';

/** A job that has met a copy may end, and its backup be listed, long after the test. */
const KEPT_MS = toMs(2 * DAY);

/** Returns a function that lists the copies of a cluster's running and recent backup tests. */
export function createTestCopiesReader({ clock, store }: Pick<PollerParts, 'clock' | 'store'>, cluster: string) {
  const known = new Map<string, TestCopy>();
  let readAt: number | undefined;
  return async (): Promise<readonly TestCopy[]> => {
    const now = clock.now();
    const filter = { cluster, commands: [BACKUP_TEST] };
    const running = await store.requests({ ...filter, states: RUNNING_STATES });
    const endedSince = readAt === undefined ? now - KEPT_MS : Math.min(readAt, now) - toMs(MINUTE);
    const ended = await store.requests({ ...filter, endedSince: Math.max(0, endedSince) });
    readAt = now;
    for (const [id, { until }] of known) if (until === undefined || toMs(until) < now - KEPT_MS) known.delete(id);
    for (const test of [...running, ...ended]) {
      const copy = copyOfTest(test);
      if (!copy || test.startedAt === undefined) continue;
      const until = RUNNING_STATES.includes(test.state) ? undefined : toSeconds(test.endedAt ?? now);
      known.set(test.id, { vmid: copy.vmid, node: copy.node, from: toSeconds(test.startedAt), until });
    }
    return [...known.values()];
  };
}
