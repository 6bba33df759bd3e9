import type { ClusterReader, Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { isSingleNode } from '../../../src/core/cluster/membership.ts';
import { Failed, plainFailure, unlessFailed } from '../../../src/core/failure.ts';
import { describePlaceOfCopy, type SentCopy } from '../../../src/core/recovery/sent-copy.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readWayFromCopy, type SpareClone } from '../../guest/recover/on-spare/clone.ts';
import { cloneBesideBackup } from '../../guest/recover/on-spare/passed-over.ts';
import type { SpareProspect } from '../../guest/recover/on-spare/prospect.ts';
import { readSpareWay } from '../../guest/recover/on-spare/way.ts';
import { type ClaimOnNode, choosePlace } from '../../guest/recover/restore-place.ts';
import type { CopyOnSpare, RecoveryState, SpareForecast } from './cluster-state.ts';

/** Asks the code of `recover` which guests of a single host would come back on each cluster that is a spare for it. */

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
    const found = await mapWithLimit(guests, (guest) =>
      forecastGuest(guest, state, reader).catch((error: unknown) => ({
        guest,
        prospect: reasonOf(error),
        copy: undefined,
      })),
    );
    const copies = found.flatMap(({ copy }) => copy ?? []);
    return { cluster: reader.name, stuck: findStuckOnSpare(found), ...(copies.length > 0 && { copies }) };
  });
  return { ...state, spares: await Promise.all(spares) };
}

async function forecastGuest(
  guest: GuestDetail,
  state: RecoveryState,
  reader: ClusterReader,
): Promise<GuestProspect & { readonly copy: CopyOnSpare | undefined }> {
  const way = await readSpareWay(guest, { name: state.cluster, seen: state.sent }, reader);
  const named = (copy: SentCopy) => ({ guest, place: describePlaceOfCopy(copy), at: copy.at });
  if (way.from === 'standby') {
    const datasets = way.copy.disks.map(({ copy }) => copy.dataset);
    return { guest, prospect: way, copy: { ...named(way.copy), way: { standbyOn: way.detail.node, datasets } } };
  }
  const { copies, newer } = way;
  const prospect = way.from === 'backup' ? way.prospect : reasonOf(way.error);
  if (!newer || (way.from === 'backup' && way.prospect.refusal?.isNeedless))
    return { guest, prospect, copy: undefined };
  let clone: SpareClone = { guest, copy: newer };
  if (way.from === 'backup') {
    // By the time that somebody types the lines, today's backup has been pruned.
    const { archived, backup } = way.prospect;
    clone = {
      ...cloneBesideBackup(guest, newer, way.prospect),
      config: { archived, backup: { storage: backup.storage } },
    };
  }
  const copy = { ...named(newer), way: await readWayFromCopy(clone, copies, reader) };
  if (typeof prospect !== 'string') return { guest, prospect, copy };
  return { guest, prospect: `${prospect}. It has a ZFS copy in ${copy.place}, and root must write its config`, copy };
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
