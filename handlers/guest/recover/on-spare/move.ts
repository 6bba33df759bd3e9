import type { ArchivedGuest, Backup } from '../../../../src/core/backups/backups.ts';
import type { ClusterReader, Guest } from '../../../../src/core/cluster/cluster.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import type { Comeback } from '../../../../src/core/recovery/judge-comeback.ts';
import { type ClaimOnNode, choosePlace, type PossiblePlace } from '../restore-place.ts';
import { judgeOnSpare, type SpareRefusal } from './judge.ts';
import { readSpareFacts } from './prospect.ts';

/** Asks the spare's judge about a guest that is to move there, before it is shut down and backed up. */

export interface PlannedMove {
  readonly guest: Guest;
  /** The config that its backup will hold. */
  readonly present: ArchivedGuest;
  /** It only tells how much data the guest has. */
  readonly lastBackup: Backup | undefined;
  /** The nodes of the spare that read its backups. */
  readonly nodes: readonly string[];
  /** A twin has its number there, and is overwritten or set aside. */
  readonly hasTwin: boolean;
}

export interface SpareAnswer {
  readonly refusal: SpareRefusal | undefined;
  /** Where the guest could go. It is undefined if its room is not in question. */
  readonly places: readonly PossiblePlace[] | undefined;
}

export async function askSpareAboutMove(move: PlannedMove, reader: ClusterReader): Promise<SpareAnswer> {
  const { guest, hasTwin, lastBackup, nodes, present } = move;
  const backup = lastBackup ?? { volid: '', storage: '', at: 0, size: 0, vmid: guest.vmid, protected: false };
  const facts = await readSpareFacts(guest, { archived: present, backup, nodes }, reader);
  const holder = hasTwin || facts.holder === 'nobody' ? 'nobody' : 'stranger';
  const refusal = judgeOnSpare({ ...facts, holder, comeback: asRestoredByName(facts.comeback) });
  // The twin may give up its room and memory.
  if (refusal || hasTwin) return { refusal, places: undefined };
  const places = guest.status === 'stopped' ? facts.places.map((place) => ({ ...place, memory: 0 })) : facts.places;
  const place = placeOnSpare(guest, places, []);
  return { refusal: 'why' in place ? place : undefined, places };
}

/** `restore` brings a guest back without a disk or a raw line, where `recover` would not. Both plans name what it lacks. */
function asRestoredByName(comeback: Comeback): Comeback {
  if (comeback.way === 'root' && comeback.droppable) return { ...comeback, way: 'approval' };
  if (comeback.way !== 'none' || comeback.cause !== 'lacks') return comeback;
  return comeback.whyRoot ? { ...comeback, way: 'root', why: comeback.whyRoot } : { ...comeback, way: 'approval' };
}

export function placeOnSpare(
  { type }: Pick<Guest, 'type'>,
  places: readonly PossiblePlace[],
  earlier: readonly ClaimOnNode[],
): ClaimOnNode | SpareRefusal {
  try {
    return choosePlace(type, places, earlier);
  } catch (error) {
    if (error instanceof Failed) return { why: plainFailure(error.failure).why };
    throw error;
  }
}
