import type { Silence } from '../../../src/core/alerts/incident.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import { within } from '../../../src/core/waiting/within.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { PeriodOptions } from '../../options/period.ts';

export const NOT_SILENCED = 'Nothing was silenced';

export type SilenceOptions = {
  readonly [Name in 'id' | 'node' | 'vmid' | 'storage' | 'job' | 'kind' | 'reason' | 'cluster']?: string;
} & PeriodOptions & { readonly regular?: boolean };

/** What a silence is about. It is recorded, so what was not named stays out. */
export type Scope = Omit<Silence, 'id' | 'cluster' | 'until' | 'reason' | 'by'>;

/** What a silence covers, and the records that it takes. */
export interface Cover {
  readonly id: string;
  readonly what: string;
  readonly records: readonly { readonly key: string; readonly cluster: string; readonly scope: Scope }[];
  readonly facts: readonly Fact[];
  /** Its alert is held back by a silence already. */
  readonly isHeld?: boolean;
  /** The policies about these guests hold too. */
  readonly guests?: readonly { readonly cluster: string; readonly vmid: number }[];
}

/** A silence must be possible while a cluster hangs, so none is waited for longer. */
const PATIENCE_MS = toMs(2);

/** Returns undefined if there is no answer in time. */
export async function askBriefly<T>(read: () => Promise<T>): Promise<T | undefined> {
  const answer = await within(PATIENCE_MS, attempt(read));
  return answer && answerOf(answer);
}
