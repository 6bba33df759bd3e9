import { count, span } from '../../../../core/text/format.ts';
import { DAY, HOUR } from '../../../../core/time-units.ts';
import { someOf } from '../../guest-names.ts';
import type { Judged, Scene, Trouble } from '../system.ts';
import { GIVEN_UP, type Timing } from './lateness.ts';
import { type CopiesMemory, isOutside } from './memory.ts';
import { copiesKey, snapshotsKey, type WatchedGuest } from './watched.ts';

/** One job makes the snapshots of a node, and one the copies on a machine. So each is one trouble, for all its guests. */

interface Member extends Timing {
  readonly of: WatchedGuest;
  readonly what: 'copies' | 'snapshots';
  /** Where they are missed. */
  readonly host: string;
  readonly unknown?: string;
}

const keyOf = ({ what, host }: Member): string => (what === 'copies' ? copiesKey(host) : snapshotsKey(host));
const unreadKey = (host: string): string => `copies/unread/${host}`;
const vmidOf = ({ of }: Member): number => of.guest.vmid;
const guestsOf = (members: readonly Member[]) => [...new Set(members.map(({ of }) => of.guest))];

const membersOf = (of: WatchedGuest): Member[] =>
  of.disks.flatMap(({ snapshots, copies }): Member[] => [
    ...(snapshots ? [{ ...snapshots, of, what: 'snapshots', host: of.node } as const] : []),
    ...copies.map((copy) => ({ ...copy, of, what: 'copies', host: copy.link.host }) as const),
  ]);

const counts = ({ isExpected, of }: Member): boolean => isExpected && of.ignoredBy === undefined;

/** Notes in `memory` whose troubles they are. */
export function troublesOf(
  guests: readonly WatchedGuest[],
  memory: CopiesMemory,
  scene: Scene,
): Required<Pick<Judged, 'troubles' | 'isWell' | 'ended'>> {
  const groups = Map.groupBy(guests.flatMap(membersOf), keyOf);
  const before = memory.stalled;
  const stalled: Record<string, number[]> = {};
  const troubles: Trouble[] = [];
  for (const [key, members] of groups) {
    // Those that have only missed their turn so far would each notify again within the hour.
    const behind = members.filter((one) => counts(one) && one.state !== 'on-time');
    if (behind.some((one) => one.state === 'late' || before[key]?.includes(vmidOf(one)))) {
      stalled[key] = [...new Set(behind.map(vmidOf))];
      troubles.push(stalledTrouble(key, behind, members, scene));
    } else troubles.push(...unreadTrouble(members, memory, scene));
  }
  memory.stalled = stalled;
  const ended = Object.fromEntries(
    Object.entries(before).flatMap(([key, vmids]) => {
      const why = stalled[key] ? undefined : whyUnproven(vmids, groups.get(key) ?? []);
      return why ? [[key, `${subjectOf(key)}, which ${why}`]] : [];
    }),
  );
  const readAgain = Object.keys(memory.hosts).filter((host) =>
    groups.get(copiesKey(host))?.every(({ unknown }) => unknown === undefined),
  );
  const isWell = (key: string) => (before[key] ? !ended[key] : readAgain.map(unreadKey).includes(key));
  return { troubles, isWell, ended };
}

function subjectOf(key: string): string {
  const host = key.split('/').at(-1)!;
  return key === copiesKey(host) ? `stalled copies to ${host}` : `stalled snapshots on ${host}`;
}

/** Why the end of a trouble of these guests is no proof that they are well. */
function whyUnproven(vmids: readonly number[], members: readonly Member[]): string | undefined {
  const own = members.filter((one) => vmids.includes(vmidOf(one)));
  const left = own.find(({ state }) => state !== 'on-time');
  if (left?.of.ignoredBy) return `the tag ${left.of.ignoredBy} excepts`;
  if (left) return `were not renewed for ${span(GIVEN_UP)}, and now count as made once`;
  return new Set(own.map(vmidOf)).size < vmids.length ? 'were removed, or whose guests were' : undefined;
}

/** The title should change seldom. */
function roughly(seconds: number): string {
  const step = seconds >= DAY ? DAY : ([12, 6, 3, 2, 1].map((n) => n * HOUR).find((one) => one <= seconds) ?? 600);
  return span(seconds - (seconds % step));
}

function usually(members: readonly Member[]): string[] {
  const [fastest] = members.flatMap(({ every }) => every ?? []).sort((a, b) => a - b);
  if (fastest === undefined) return [];
  const step = fastest > 0.9 * HOUR ? HOUR : 300;
  return [`They came about every ${span(Math.max(step, Math.round(fastest / step) * step))}.`];
}

function stalledTrouble(key: string, behind: readonly Member[], all: readonly Member[], scene: Scene): Trouble {
  const { what, host } = behind[0]!;
  const guests = guestsOf(behind);
  const oldest = behind.reduce((one, other) => (other.at < one.at ? other : one));
  const how = `${count(guests.length, 'guest')}, for over ${roughly(oldest.seenAt - oldest.at)}`;
  const common = {
    key,
    cause: key,
    severity: 'warning',
    parts: guests.map(({ vmid }) => String(vmid)),
    seenAt: oldest.seenAt,
    after: 0,
  } as const;
  if (what === 'snapshots') {
    const isCopied = behind.some(({ of }) => of.disks.some(({ copies }) => copies.length > 0));
    return {
      ...common,
      title: `Snapshots STALLED on ${host}: ${how}`,
      means: [
        ...usually(behind),
        `What was written since is in none of them${isCopied ? ', and reaches no copy that is made from them' : ''}.`,
      ],
      guests: { says: 'No new snapshots', all: guests },
      next: `check the job that makes them, such as sanoid, and the free space on ${host}.`,
      nodes: [host],
      subject: `snapshots on ${host}`,
      over: `Snapshots on ${host} are made again`,
    };
  }
  const sources = [...new Set(behind.map(({ of }) => of.node))].sort();
  const arriving = guestsOf(all.filter((one) => counts(one) && one.every && !guests.includes(one.of.guest))).length;
  return {
    ...common,
    title: `Copies STALLED to ${host}: ${how}`,
    means: [
      ...usually(behind),
      `What was written on ${someOf(sources, 3)} since is not on ${host}.`,
      ...(arriving > 0 ? [`Copies of ${count(arriving, 'other guest')} to ${host} are not late.`] : []),
    ],
    guests: { says: 'Old copies', all: guests },
    next: `check the job that sends them, such as syncoid, and the free space on ${host}.`,
    nodes: isOutside(host, scene) ? sources : [host, ...sources],
    isWider: true,
    subject: `copies to ${host}`,
    over: `Copies to ${host} arrive again`,
  };
}

/** A node that is away has an alert of its own. Nothing else watches a machine outside the cluster. */
function unreadTrouble(members: readonly Member[], memory: CopiesMemory, scene: Scene): Trouble[] {
  const { host } = members[0]!;
  if (!isOutside(host, scene)) return [];
  const overdue = members.filter((one) => counts(one) && one.unknown !== undefined && scene.at > one.until);
  const why = overdue[0]?.unknown;
  if (why === undefined) return [];
  const { failed, good } = memory.hosts[host]!;
  return [
    {
      key: unreadKey(host),
      severity: 'warning',
      title: `Copies UNKNOWN: ${why}`,
      means: [
        ...(failed ? [`Reason: ${failed.why}`] : []),
        'New copies were due there. Whether they came is not known.',
      ],
      guests: { says: 'Copied there', all: guestsOf(overdue) },
      next: `check that ${host} runs, its pools, and the bot’s SSH access to it.`,
      seenAt: failed?.at ?? good!.at,
      // It may only be restarting.
      after: 300,
      subject: `copies on ${host}`,
      over: `Copies on ${host} can be read again`,
    },
  ];
}
