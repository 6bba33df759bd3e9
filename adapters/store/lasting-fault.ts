import { type Clock, systemClock } from '../../src/core/clock.ts';
import { LostLead, type StoreFault } from '../../src/core/store/store.ts';
import { within } from '../../src/core/waiting/within.ts';
import { diskFaultOf } from './disk.ts';
import type { StoreLocation } from './location.ts';
import { examinePostgres } from './postgres-checks.ts';
import { explainPostgresError } from './postgres-problems.ts';

/** A restart or failover of PostgreSQL is usually over by then, and should wake nobody. */
const FAILOVER_MS = 60_000;
const RETRY_MS = 1000;
const ANSWER_WITHIN_MS = 10_000;

const NO_ANSWER: StoreFault = { why: 'PostgreSQL does not answer', next: 'check that it runs' };

/** Finds what will keep the bot from working after this error. It is undefined if a restart or a standby mends it. */
export async function findLastingFault(
  location: StoreLocation,
  error: unknown,
  clock: Clock = systemClock,
): Promise<StoreFault | undefined> {
  const diskFault = diskFaultOf(error);
  if (diskFault || !('url' in location) || error instanceof LostLead) return diskFault;
  const since = clock.now();
  for (;;) {
    const [fault] = (await within(ANSWER_WITHIN_MS, faultsOfPostgres(location.url))) ?? [NO_ANSWER];
    if (!fault || Math.abs(clock.now() - since) >= FAILOVER_MS) return fault;
    await clock.wait(RETRY_MS);
  }
}

async function faultsOfPostgres(url: string): Promise<readonly StoreFault[]> {
  try {
    return (await examinePostgres(url)).problems;
  } catch (error) {
    return [explainPostgresError(error) ?? NO_ANSWER];
  }
}
