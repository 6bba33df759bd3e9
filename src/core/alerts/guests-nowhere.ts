import { z } from 'zod';
import type { CardText } from '../chat/card.ts';
import type { ClusterMemories, LastSeenGuest } from '../cluster/last-seen.ts';
import type { RequestRecord } from '../plans/request.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { type GuestNowhere, type RecentlySetAside, readRecentlySetAside, type SetAside } from '../store/set-aside.ts';
import { cardText, commandText } from '../text/card-text.ts';
import { inDetails } from '../text/folded.ts';
import { countOf } from '../text/format.ts';
import { guestPart, guestsPart } from '../text/parts.ts';
import { namesOfGuests } from '../text/stated.ts';
import type { SummaryCard } from './summary.ts';

/**
 * A guest that is set aside and exists in no cluster is in no list of Proxmox, and raises no alert. `status`, `list`,
 * `start` and the daily report learn of it here, from the store and from what monitoring has seen.
 */

export interface NowhereSources {
  readonly clusters: readonly string[];
  readonly kept: Pick<KeptRecords, 'entries'>;
  readonly request: (id: string) => Promise<RequestRecord | undefined>;
  readonly lastSeen: ClusterMemories['lastSeen'];
  /** Epoch milliseconds. */
  readonly now: number;
}

const intentSchema = z.object({ wasRunning: z.boolean(), onward: z.object({ cluster: z.string() }).optional() });

/** `listed` are the vmids that the cluster has just listed. Without them, monitoring's last list counts. */
export async function findGuestsNowhere(
  cluster: string,
  { clusters, kept, request, lastSeen, now }: NowhereSources,
  listed: readonly number[] | undefined = lastSeen(cluster)?.guests.map(({ vmid }) => vmid),
): Promise<readonly GuestNowhere[]> {
  const heldIn = async (name: string) =>
    (await readRecentlySetAside(kept, name, now)).filter(({ isNumberHeld }) => isNumberHeld);
  const here = new Set(listed);
  const missing = listed ? (await heldIn(cluster)).filter(({ vmid }) => !here.has(vmid)) : [];
  if (missing.length === 0) return [];

  const others = clusters.filter((name) => name !== cluster);
  const elsewhere = others.flatMap((name) => lastSeen(name)?.guests ?? []);
  const records = [...missing, ...(await Promise.all(others.map(heldIn))).flat()];
  // Halfway home, both clusters have set it aside, and only the later one has its newest data.
  const hasLaterRecord = (record: RecentlySetAside) =>
    records.some((one) => isSameGuest(record, one) && isLater(one, record));
  const nowhere = missing.filter(
    (record) => !hasLaterRecord(record) && !elsewhere.some((one) => isCopyOf(record, one)),
  );

  const found: GuestNowhere[] = [];
  for (const [run, ofRun] of Map.groupBy(nowhere, (record) => record.run)) {
    const asked = await request(run);
    found.push(...ofRun.flatMap((record) => withWayOn(record, asked) ?? []));
  }
  // A cluster that monitoring has never listed may have it.
  const isUnseen = (name: string) => lastSeen(name) === undefined;
  return found
    .filter(({ onward }) => !others.some((name) => name === (onward ?? name) && isUnseen(name)))
    .sort((a, b) => a.vmid - b.vmid);
}

/** `until` is fixed when a move is planned, and the older copy may be set aside while that plan waits for approval. */
const isLater = (one: RecentlySetAside, other: RecentlySetAside): boolean =>
  (one.writtenAt - other.writtenAt || one.until - other.until) > 0;

const isSameGuest = (one: SetAside, other: SetAside): boolean =>
  one.vmid === other.vmid &&
  one.type === other.type &&
  (one.name === other.name || (!!one.mac && one.mac === other.mac));

/** A guest has no name yet while it is restored. One that has only the number, or only the name, is a stranger. */
function isCopyOf({ vmid, type, name, mac }: SetAside, guest: LastSeenGuest): boolean {
  if (guest.type !== type) return false;
  if (mac !== undefined && guest.macs?.includes(mac.toLowerCase())) return true;
  return guest.vmid === vmid && (guest.name === name || guest.lock === 'create');
}

/** A restore in its own cluster frees the number for a moment, which is no news while that run goes on. */
function withWayOn(record: RecentlySetAside, asked: RequestRecord | undefined): GuestNowhere | undefined {
  const { cluster, vmid, type, name, node, isAway } = record;
  const asPlanned = asked?.plan.guests?.find((one) => one.cluster === cluster && one.vmid === vmid);
  const guest = { cluster, vmid, type, name, node, asPlanned };
  if (!isAway)
    return asked?.state === 'running' || asked?.state === 'undoing'
      ? undefined
      : { ...guest, onward: cluster, wasRunning: true };
  const plan = asked?.plan.members?.find(({ target }) => Number(target.id) === vmid) ?? asked?.plan;
  const intent = intentSchema.safeParse(plan?.intent).data;
  return { ...guest, onward: intent?.onward?.cluster, wasRunning: intent?.wasRunning ?? true };
}

export const countNowhere = ({ length }: readonly GuestNowhere[]): string => `${countOf(length, 'guest')} SET ASIDE`;

const MAX_GROUPS = 3;

/** Guests that went the same way share their sentences and commands. A card has one command, so the other way is folded. */
export function describeNowhere(guests: readonly GuestNowhere[]): CardText[] {
  const wayOf = ({ cluster, node, onward, wasRunning }: GuestNowhere) => [cluster, node, onward, wasRunning].join();
  const groups = [...Map.groupBy(guests, wayOf).values()];
  const rest = groups.slice(MAX_GROUPS).flat();
  const more = rest.length > 0 ? [cardText`Also set aside, and in no cluster: ${namesOfGuests(rest)}`] : [];
  return [...groups.slice(0, MAX_GROUPS).flatMap(describeGroup), ...more];
}

function describeGroup(group: readonly GuestNowhere[]): CardText[] {
  // A group is never empty.
  const first = group[0]!;
  const { cluster, node, onward, wasRunning } = first;
  const isOne = group.length === 1;
  const what = isOne
    ? cardText`${guestPart(first)} is set aside on ${node}, and exists in no cluster`
    : cardText`These are set aside on ${node}, and exist in no cluster: ${namesOfGuests(group)}`;
  const options = { vmid: group.map(({ vmid }) => vmid).join(), overwrite: 'yes', start: wasRunning ? 'yes' : 'no' };
  const restore = commandText('restore', { ...options, cluster: onward ?? '…' });
  const recover = commandText('recover', { vmid: first.vmid, target: node, cluster });
  const on = cardText`To restore ${guestsPart(group, isOne ? 'it' : 'them')} from a backup: ${restore}`;
  const back = cardText`To take ${guestPart(first)} back as it is: ${recover}`;
  if (onward === undefined) return [cardText`${what}. ${back}`, inDetails(on)];
  return [cardText`${what}. Details has the way back. ${on}`, inDetails(back)];
}

/** Guests may be parked on purpose, so they cost only the tick. */
export function withGuestsNowhere<C extends SummaryCard>(card: C, guests: readonly GuestNowhere[]): C {
  if (guests.length === 0) return card;
  const lines = describeNowhere(guests);
  const { alertsAt = 0 } = card.summary ?? {};
  return {
    ...card,
    tone: card.tone === 'good' ? 'plain' : card.tone,
    lines: (card.lines ?? []).toSpliced(alertsAt, 0, ...lines),
    headlines: [...(card.headlines ?? []), ...lines],
  };
}
