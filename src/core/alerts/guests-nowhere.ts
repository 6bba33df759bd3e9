import { z } from 'zod';
import { DAY, toMs } from '../basics/time-units.ts';
import type { CardText } from '../chat/card.ts';
import type { ClusterMemories, LastSeenGuest } from '../cluster/last-seen.ts';
import { membersOfPlan } from '../plans/members.ts';
import type { RequestRecord } from '../plans/request.ts';
import { guestConfigFolder } from '../pve/guest-config.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { type GuestNowhere, type RecentlySetAside, readRecentlySetAside, type SetAside } from '../store/set-aside.ts';
import type { RequestFilter } from '../store/store.ts';
import { asCode, cardText, commandText } from '../text/card-text.ts';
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
  readonly requests: (filter: RequestFilter) => Promise<readonly RequestRecord[]>;
  readonly lastSeen: ClusterMemories['lastSeen'];
  /** Epoch milliseconds. */
  readonly now: number;
}

const intentSchema = z.object({ wasRunning: z.boolean(), onward: z.object({ cluster: z.string() }).optional() });

/** A guest has left its cluster. A record says so, or a request that has left the rest to root. */
type Departure = Pick<SetAside, 'cluster' | 'vmid' | 'type' | 'name' | 'node' | 'mac' | 'until'> &
  Pick<RecentlySetAside, 'run' | 'writtenAt' | 'isAway'> &
  Pick<GuestNowhere, 'isLeftToRoot'>;

/** `listed` are the vmids that the cluster has just listed. Without them, monitoring's last list counts. */
export async function findGuestsNowhere(
  cluster: string,
  sources: NowhereSources,
  listed: readonly number[] | undefined = sources.lastSeen(cluster)?.guests.map(({ vmid }) => vmid),
): Promise<readonly GuestNowhere[]> {
  const { clusters, kept, request, lastSeen, now } = sources;
  const leftToRoot = clusters.length > 1 ? await readLeftToRoot(sources) : [];
  const heldIn = async (name: string): Promise<readonly Departure[]> => [
    ...(await readRecentlySetAside(kept, name, now)).filter(({ isNumberHeld }) => isNumberHeld),
    ...leftToRoot.filter((one) => one.cluster === name),
  ];
  const here = new Set(listed);
  const missing = listed ? (await heldIn(cluster)).filter(({ vmid }) => !here.has(vmid)) : [];
  if (missing.length === 0) return [];

  const others = clusters.filter((name) => name !== cluster);
  const elsewhere = others.flatMap((name) => lastSeen(name)?.guests ?? []);
  const records = [...missing, ...(await Promise.all(others.map(heldIn))).flat()];
  // Halfway home, both clusters have set it aside, and only the later one has its newest data.
  const hasLaterRecord = (record: Departure) => records.some((one) => isSameGuest(record, one) && isLater(one, record));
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

/** Nothing tells when root has deleted a kept config, so such a guest is not named for ever. */
const LEFT_TO_ROOT_FOR_MS = toMs(7 * DAY);
const SHUTDOWNS = ['ct shutdown', 'vm shutdown'];
const DESTROYS = ['ct destroy', 'vm destroy'];
const MOST_REQUESTS = 100;

const leftToRootSchema = z.object({
  asideBy: z.literal('root'),
  type: z.enum(['lxc', 'qemu']),
  node: z.string(),
  until: z.number(),
});

/** Root's line leaves no record, so the request that has printed it stands in for one, until its guest is destroyed. */
async function readLeftToRoot({ requests, now }: NowhereSources): Promise<readonly Departure[]> {
  const filter = { states: ['done'], endedSince: now - LEFT_TO_ROOT_FOR_MS, limit: MOST_REQUESTS } as const;
  const readMembers = async (commands: readonly string[]) =>
    (await requests({ ...filter, commands })).flatMap(({ cluster, endedAt = 0, id, plan }) =>
      membersOfPlan(plan).map(({ plan: { intent, target } }) => ({ cluster, endedAt, id, intent, target })),
    );
  const left = (await readMembers(SHUTDOWNS)).flatMap(({ cluster, endedAt, id, intent, target }): Departure[] => {
    const { data } = leftToRootSchema.safeParse(intent);
    if (!data) return [];
    const guest = { vmid: Number(target.id), name: target.name, mac: target.identity };
    return [{ ...data, ...guest, cluster, run: id, writtenAt: endedAt, isAway: true, isLeftToRoot: true }];
  });
  const destroyed = left.length > 0 ? await readMembers(DESTROYS) : [];
  const isDestroyed = ({ name, vmid, writtenAt }: Departure) =>
    destroyed.some(({ endedAt, target }) => endedAt > writtenAt && target.vmid === vmid && target.name === name);
  return left.filter((one) => !isDestroyed(one));
}

/** `until` is fixed when a move is planned, and the older copy may be set aside while that plan waits for approval. */
const isLater = (one: Departure, other: Departure): boolean =>
  (one.writtenAt - other.writtenAt || one.until - other.until) > 0;

const isSameGuest = (one: Departure, other: Departure): boolean =>
  one.vmid === other.vmid &&
  one.type === other.type &&
  (one.name === other.name || (!!one.mac && one.mac === other.mac));

/** A guest has no name yet while it is restored. One that has only the number, or only the name, is a stranger. */
function isCopyOf({ vmid, type, name, mac }: Departure, guest: LastSeenGuest): boolean {
  if (guest.type !== type) return false;
  if (mac !== undefined && guest.macs?.includes(mac.toLowerCase())) return true;
  return guest.vmid === vmid && (guest.name === name || guest.lock === 'create');
}

/** A restore in its own cluster frees the number for a moment, which is no news while that run goes on. */
function withWayOn(record: Departure, asked: RequestRecord | undefined): GuestNowhere | undefined {
  const { cluster, vmid, type, name, node, isAway, isLeftToRoot } = record;
  const asPlanned = asked?.plan.guests?.find((one) => one.cluster === cluster && one.vmid === vmid);
  const guest = { cluster, vmid, type, name, node, asPlanned, ...(isLeftToRoot && { isLeftToRoot }) };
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
  const wayOf = ({ cluster, node, onward, wasRunning, isLeftToRoot }: GuestNowhere) =>
    [cluster, node, onward, wasRunning, isLeftToRoot].join();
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
  // Whether root has typed the line is unknown.
  const [is, are] = first.isLeftToRoot ? ['was left for root to', 'were left for root to'] : ['is', 'are'];
  const what = isOne
    ? cardText`${guestPart(first)} ${is} set aside on ${node}, and exists in no cluster`
    : cardText`These ${are} set aside on ${node}, and exist in no cluster: ${namesOfGuests(group)}`;
  const options = { vmid: group.map(({ vmid }) => vmid).join(), overwrite: 'yes', start: wasRunning ? 'yes' : 'no' };
  const restore = commandText('restore', { ...options, cluster: onward ?? '…' });
  const config = `${guestConfigFolder(node, first.type)}/${first.vmid}.conf`;
  const recover = first.isLeftToRoot
    ? cardText`as root on ${node}, rename the newest ${asCode(`${config}.kept-N`)} to ${asCode(`${first.vmid}.conf`)}`
    : commandText('recover', { vmid: first.vmid, target: node, cluster });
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
