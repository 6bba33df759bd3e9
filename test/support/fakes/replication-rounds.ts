import type { Simulator } from '../../../adapters/simulator/index.ts';

/** The replication schedulers of the cluster look all the time until this is done, not once a minute. */
export async function withRounds<T>(simulator: Simulator, work: Promise<T>): Promise<T> {
  const rounds = setInterval(() => simulator.replicationRound(), 100);
  try {
    return await work;
  } finally {
    clearInterval(rounds);
  }
}
