import type { Detector, DetectorWorld, GuestName, News, Step } from '../../core/news.ts';
import { GuestCardRow } from '../../core/pve/answers/node.ts';
import { stopCopy } from '../../core/pve/second-copy.ts';
import { guestNames, someOf } from './guest-names.ts';
import { pathOf, rows } from './read.ts';
import { wholeJobs } from './replication/configured.ts';

/**
 * Guests that run on a node although they belong to another: they were started elsewhere while that node was cut off, and
 * it never stopped its own copy. Proxmox lists that copy nowhere and stops it by no command, but the node still counts the
 * traffic of its network card (PVE 9.2).
 */

interface Copy {
  readonly since: number;
  readonly looks: number;
}

interface Job {
  readonly id: string;
  readonly guest: number;
  readonly nodes: readonly string[];
}

export interface TwiceMemory {
  /** When the guests were last listed. */
  readonly listedAt: number;
  /** Replication jobs that may run. */
  readonly jobs: readonly Job[];
  /** By node: when it was last asked, its copies of guests that belong elsewhere, by vmid, and what was told. */
  readonly nodes: Readonly<
    Record<string, { readonly askedAt: number; readonly copies: Readonly<Record<number, Copy>>; readonly told?: Told }>
  >;
}

interface Told {
  readonly text: string;
  readonly guests: readonly GuestName[];
  /** Jobs that could run when it was first told. */
  readonly jobs: readonly string[];
}

const CARDS = /^\/nodes\/([^/]+)\/netstat$/;
const GUESTS = '/cluster/resources';
const JOBS = '/cluster/replication';

/** Looks, and seconds between the first and the last: a guest that has just moved is cleaned up by then. */
const LOOKS = 2;
const APART = 8;

export const twiceDetector: Detector<TwiceMemory> = {
  name: 'twice',
  blank: { listedAt: 0, jobs: [], nodes: {} },
  wants: (endpoint) => [GUESTS, JOBS].includes(pathOf(endpoint)) || CARDS.test(pathOf(endpoint)),
  see(memory, { endpoint, status, data, at }, world): Step<TwiceMemory> {
    if (status !== 200 || !Array.isArray(data)) return { memory, news: [] };
    const path = pathOf(endpoint);
    if (path === GUESTS) return { memory: data.length === 0 ? memory : { ...memory, listedAt: at }, news: [] };
    if (path === JOBS) return { memory: { ...memory, jobs: jobsIn(data, memory.jobs) }, news: [] };
    const node = CARDS.exec(path)![1]!;
    const before = memory.nodes[node];
    const copies = copiesOn(node, data, before?.copies ?? {}, at, world);
    const sure = Object.entries(copies).flatMap(([vmid, { since, looks }]) =>
      looks >= LOOKS && at - since >= APART && memory.listedAt > since ? [world.guests[Number(vmid)]!] : [],
    );
    const running = new Set(rows(GuestCardRow, data).map(({ vmid }) => vmid));
    const still = (before?.told?.guests ?? []).filter(({ vmid }) => running.has(vmid));
    // While a guest moves nobody can tell its copy from itself, so that the alert stays as it is.
    const isUnclear = still.some(({ vmid }) => vmid in copies || world.guests[vmid]?.lock === 'migrate');
    const { told, news } =
      sure.length === 0 && isUnclear
        ? { told: before?.told, news: [] }
        : judged(node, sure, before?.told, { ...memory, at, world, still });
    const { [node]: _, ...others } = memory.nodes;
    const now = { askedAt: at, copies, ...(told ? { told } : {}) };
    const nodes = Object.keys(copies).length > 0 || told ? { ...others, [node]: now } : others;
    return { memory: { ...memory, nodes }, news };
  },
};

/** A job that is as before stays the object it was. */
const jobsIn = (data: unknown, before: readonly Job[]): readonly Job[] =>
  wholeJobs(data)
    .filter(({ disable }) => !disable)
    .map(({ id, guest, source, target }, index) => {
      const known = before[index];
      if (known?.id === id && known.nodes[0] === source && known.nodes[1] === target) return known;
      return { id, guest, nodes: source ? [source, target] : [target] };
    });

/** While a guest moves, both nodes have a card for it. */
function copiesOn(
  node: string,
  data: unknown,
  before: Readonly<Record<number, Copy>>,
  at: number,
  { guests }: DetectorWorld,
): Record<number, Copy> {
  const vmids = new Set(rows(GuestCardRow, data).map(({ vmid }) => vmid));
  const away = [...vmids].filter((vmid) => {
    const guest = guests[vmid];
    return guest !== undefined && guest.node !== node && guest.lock !== 'migrate';
  });
  return Object.fromEntries(
    away.map((vmid) => [vmid, { since: before[vmid]?.since ?? at, looks: (before[vmid]?.looks ?? 0) + 1 }]),
  );
}

type Guest = DetectorWorld['guests'][number];
type Scene = Pick<TwiceMemory, 'jobs'> & {
  readonly at: number;
  readonly world: DetectorWorld;
  /** Of the guests that were told, those that still run on the node. */
  readonly still: readonly GuestName[];
};

function judged(
  node: string,
  sure: readonly Guest[],
  told: Told | undefined,
  { jobs, at, world: { cluster }, still }: Scene,
): { readonly told?: Told; readonly news: readonly News[] } {
  const common = { cluster, incident: `twice/${node}`, kind: 'guest-runs-twice', node, at } as const;
  if (sure.length === 0) {
    if (!told) return { news: [] };
    if (still.length > 0) {
      const text = `two copies of ${guestNames(still)}\nOne still runs on ${node}, and Proxmox now lists it there or nowhere.`;
      return { news: [{ ...common, severity: 'info', phase: 'ends', unseen: true, guests: still, endedAt: at, text }] };
    }
    const paused = told.jobs.filter((id) => !jobs.some((job) => job.id === id));
    const text = [
      `The second copy on ${node} has stopped: ${guestNames(told.guests)}`,
      ...(paused.length > 0
        ? [`Next: copy what only ${node} has, then enable replication ${someOf(paused, MOST)}.`]
        : []),
    ].join('\n');
    return { news: [{ ...common, severity: 'info', phase: 'ends', guests: told.guests, endedAt: at, text }] };
  }
  const guests = sure.map(({ vmid, type, name: called }) => ({
    vmid,
    ...(type ? { type } : {}),
    ...(called ? { name: called } : {}),
  }));
  const own = jobs.filter((job) => job.nodes.includes(node) && sure.some(({ vmid }) => vmid === job.guest));
  const text = textOf(node, sure, own);
  if (text === told?.text) return { told, news: [] };
  const facts = { rescue: own.map(({ id }) => ({ job: id, returns: node })), commands: stopLines(sure) };
  const phase = told ? 'goes-on' : 'opens';
  const known = [...new Set([...(told?.jobs ?? []), ...own.map(({ id }) => id)])];
  return {
    told: { text, guests, jobs: known },
    news: [{ ...common, severity: 'critical', phase, guests, text, facts }],
  };
}

/** Guests and jobs that a line names. */
const MOST = 8;

function textOf(node: string, sure: readonly Guest[], jobs: readonly Job[]): string {
  const twice = sure.filter(({ status }) => status !== 'stopped');
  const named = twice.length > 0 ? twice : sure;
  const homes = [...new Set(named.map((guest) => guest.node))].join(', ');
  const isOne = sure.length === 1;
  const stop = `top the copy on ${node}, with the ${isOne ? 'line' : 'lines'} below, as root there.`;
  return [
    twice.length > 0
      ? `Runs TWICE: ${guestNames(named, 3)}, on ${homes} and ${node}`
      : `Still RUNS on ${node}: ${guestNames(named, 3)}, which now ${isOne ? 'belongs' : 'belong'} to ${homes}`,
    twice.length > 0
      ? `Both copies have the same address, and each writes data that the other lacks. Proxmox shows only the one on ${homes}.`
      : `Proxmox does not show that. Do NOT start ${isOne ? 'it' : 'them'} on ${homes} now: two copies would run.`,
    ...(jobs.length > 0
      ? [
          `Next: disable replication ${someOf(
            jobs.map(({ id }) => id),
            MOST,
          )}, or it deletes what ${node} has written.`,
          `Then s${stop}`,
        ]
      : [`Next: s${stop}`]),
    'Afterwards compare the data of both copies, before replication runs again.',
    ...stopLines(sure),
  ].join('\n');
}

/** Of those that the text names; on the card they are a block to copy. */
const stopLines = (sure: readonly Guest[]): readonly string[] => sure.slice(0, MOST).map(stopCopy);

/** What is not sure yet is looked at again soon; what was told, until it is over. */
export function copiesToAsk({ nodes, listedAt }: TwiceMemory, at: number): string[] {
  return Object.entries(nodes).flatMap(([node, { askedAt, copies }]) => {
    if (at - askedAt < APART) return [];
    const isListed = Object.values(copies).every(({ since }) => listedAt > since);
    return [...(isListed ? [] : [GUESTS]), `/nodes/${node}/netstat`];
  });
}
