import { DAY } from '../basics/time-units.ts';
import type { ClusterHistory, GuestHistory } from './history.ts';
import { findStaleTwin } from './stale.ts';

/** The backups of twins have the same name and MAC address. This file says which twin has made one, and what it is worth. */

export interface TwinOnStorage extends Pick<ClusterHistory, 'backupWindows' | 'windowsSince'> {
  readonly cluster: string;
  readonly guest: Readonly<GuestHistory>;
  /** With `none` its cluster lacks the storage, and with `reads` no job of it writes there. */
  readonly access: 'none' | 'reads' | 'writes';
  /** The clusters with whose twin it is an accepted pair. */
  readonly apartFrom?: readonly string[];
}

export interface TwinMark {
  readonly maker: 'here' | 'there' | 'unknown';
  /** A `stale` backup lacks what the other twin had written by then. An `unsure` one may. */
  readonly data: 'current' | 'stale' | 'unsure';
  /** For the guests of these clusters, its maker is a guest in its own right: the pair is accepted. */
  readonly apartFrom?: readonly string[];
}

interface MadeBackup {
  readonly vmid: number;
  /** Epoch seconds. */
  readonly at: number;
  readonly namesCluster: (cluster: string) => boolean;
}

/** After this time, a guest whose twin was removed is simply the guest. */
const TWIN_MATTERS_FOR = 7 * DAY;

/** `cluster` is the one that asks. The result is undefined for a backup that none of the twins can have made. */
export function markTwinBackup(
  backup: MadeBackup,
  twins: readonly TwinOnStorage[],
  cluster: string,
): TwinMark | undefined {
  const [maker, ...rivals] = possibleMakers(backup, twins);
  if (!maker) return undefined;
  if (rivals.length > 0) return { maker: 'unknown', data: 'unsure' };
  const { apartFrom = [] } = maker;
  const verdicts = twins
    .filter((twin) => !apartFrom.includes(twin.cluster))
    .filter((twin) => twin !== maker && existedAt(twin.guest, backup.at, TWIN_MATTERS_FOR))
    .map((twin) => judgeData(maker.guest, twin.guest, backup.at));
  const data = (['stale', 'unsure'] as const).find((verdict) => verdicts.includes(verdict)) ?? 'current';
  return { maker: maker.cluster === cluster ? 'here' : 'there', data, ...(apartFrom.length > 0 && { apartFrom }) };
}

/** Whether the backup is of the other guest of an accepted pair, seen from the guest of `cluster`. */
export const isOfAcceptedTwin = ({ twin }: { readonly twin?: TwinMark | undefined }, cluster: string): boolean =>
  twin?.apartFrom?.includes(cluster) === true;

const existedAt = ({ absentUntil, goneAt = Infinity }: Readonly<GuestHistory>, at: number, longer = 0): boolean =>
  absentUntil <= at && at <= goneAt + longer;

/** The signs stand in the order of their weight. */
function possibleMakers({ at, vmid, namesCluster }: MadeBackup, twins: readonly TwinOnStorage[]) {
  let makers = twins.filter(({ access, guest }) => access !== 'none' && existedAt(guest, at));
  const areWindowsKnown = makers.every(({ windowsSince }) => windowsSince <= at);
  const wasBackingUp = ({ backupWindows }: TwinOnStorage) =>
    backupWindows.some((one) => one.from <= at && at <= (one.until ?? Infinity) && (one.vmid ?? vmid) === vmid);
  const signs: ((twin: TwinOnStorage) => boolean)[] = [
    ({ cluster }) => namesCluster(cluster),
    (twin) => areWindowsKnown && wasBackingUp(twin),
    ({ access }) => access === 'writes',
  ];
  for (const fits of signs) if (makers.some(fits)) makers = makers.filter(fits);
  return makers;
}

function judgeData(maker: Readonly<GuestHistory>, twin: Readonly<GuestHistory>, at: number): TwinMark['data'] {
  const stale = findStaleTwin(maker, twin, at);
  if (stale) return stale === 'here' ? 'stale' : 'current';
  return twin.runs.some(({ from }) => from <= at) ? 'unsure' : 'current';
}
