import { existsSync } from 'node:fs';
import type { Config } from '../config/schema.ts';
import { describeSilence, readActiveSilences, SILENCE_RECORDS, type Silence } from '../core/alerts/incident.ts';
import { Failed } from '../core/failure.ts';
import { peekAtRecords } from './peek-at-records.ts';

/** This file reads what people have silenced. The bot may run beside it, since nothing is locked or written. */

export interface KnownSilences {
  /** Lists the silences of a cluster that hold now. */
  readonly of: (cluster: string) => Promise<readonly Silence[]>;
  /** If the silences are not known, this says why. */
  readonly why?: string;
}

/** `store` may throw Failed when its secrets cannot be read; the silences are then unknown. */
export async function readSilences(store: () => Config['store'], now: number): Promise<KnownSilences> {
  const unknownBecause = (why: string): KnownSilences => ({ of: async () => [], why });
  try {
    const storeConfig = store();
    if ('file' in storeConfig && !existsSync(storeConfig.file))
      return unknownBecause(`there is no store ${storeConfig.file} yet`);
    const entries = await peekAtRecords(storeConfig, SILENCE_RECORDS);
    return { of: (cluster) => readActiveSilences({ entries: async () => entries }, cluster, now) };
  } catch (error) {
    if (error instanceof Failed) return unknownBecause(error.why);
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return unknownBecause(`the store does not answer (${code})`);
  }
}

/** Says what a replay of that cluster takes for silenced, and what it cannot know. */
export async function silenceRemark({ of, why }: KnownSilences, cluster: string): Promise<string> {
  const silences = await of(cluster);
  const caveat = 'What people acknowledged or snoozed does not count here.';
  if (why !== undefined) return `Silences are not known: ${why}. ${caveat}`;
  if (silences.length === 0) return `Nothing is silenced now. ${caveat}`;
  return `Silenced now, and so in all of this replay: ${silences.map(describeSilence).join('; ')}. ${caveat}`;
}
