import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import { isSingleNode } from '../../../src/core/cluster/membership.ts';
import { Failed, plainFailure, unlessFailed } from '../../../src/core/failure.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readSpareProspect, type SpareProspect } from '../../guest/recover/on-spare/prospect.ts';
import { type ClaimOnNode, choosePlace } from '../../guest/recover/restore-place.ts';
import type { RecoveryState, SpareForecast } from './cluster-state.ts';

/** Asks the code of `recover` which guests of a single host would come back on each cluster that reads its backups. */

/** Each costs a call for every guest, and many hosts may share one storage. */
const MOST_CHECKED = 3;

/** `readSpares` gives the readers of those that may be named. They show all that their tokens see. */
export async function withSpareForecasts(
  state: RecoveryState,
  readSpares: (() => readonly ClusterReader[]) | undefined,
): Promise<RecoveryState> {
  const readers = isSingleNode(state.membership) ? (readSpares?.() ?? []) : [];
  if (readers.length === 0) return state;
  const guests = state.members.map(({ detail }) => detail).filter(({ status }) => status !== 'stopped');
  const spares = readers.map(async (reader, index): Promise<SpareForecast> => {
    const answers = index < MOST_CHECKED && (await unlessFailed(() => reader.nodes()));
    if (!answers) return { cluster: reader.name };
    const prospects = await mapWithLimit(guests, async (guest) => ({
      guest,
      prospect: await readSpareProspect(guest, state.cluster, reader).catch(reasonOf),
    }));
    return { cluster: reader.name, stuck: findStuckOnSpare(prospects) };
  });
  return { ...state, spares: await Promise.all(spares) };
}

function reasonOf(error: unknown): string {
  if (error instanceof Failed) return plainFailure(error.failure).why;
  throw error;
}

interface GuestProspect {
  readonly guest: Guest;
  /** A text says why no backup of it can be read there. */
  readonly prospect: Pick<SpareProspect, 'places' | 'refusal'> | string;
}

/** The guests share the room and the memory of the spare. */
export function findStuckOnSpare(prospects: readonly GuestProspect[]): NonNullable<SpareForecast['stuck']> {
  const claims: ClaimOnNode[] = [];
  return prospects.flatMap(({ guest, prospect }) => {
    if (typeof prospect === 'string') return [{ guest, why: prospect }];
    if (prospect.refusal) return prospect.refusal.isNeedless ? [] : [{ guest, why: prospect.refusal.why }];
    try {
      claims.push(choosePlace(guest.type, prospect.places, claims));
      return [];
    } catch (error) {
      return [{ guest, why: reasonOf(error) }];
    }
  });
}
