import type { Detector, DetectorWorld, GuestName, News, Observation } from '../../core/news.ts';
import { succeeded } from '../../core/pve/upid.ts';
import { duration } from '../../core/text/format.ts';
import { guestName, guestNames } from './guest-names.ts';
import { quorumSaid, readTasks } from './ha/answers.ts';
import { pathOf } from './read.ts';
import { guestRows, nodeRows } from './resources.ts';
import { stepped } from './step.ts';

/**
 * Guests that were down while nobody could look, and run again where they were: the cluster lost its quorum or its
 * power, and its nodes were reset. No failover tells of them.
 */

interface Guest extends GuestName {
  readonly node: string;
}

/** The time in which no node with quorum answered. */
interface Outage {
  since: number;
  /** The first look that got no answer at all. */
  silentAt?: number;
  noQuorum?: true;
  /** A node with quorum answers again. */
  backAt?: number;
  /** Seen stopped since then; and running again, since when. */
  down: Record<number, Guest>;
  up: Record<number, number>;
  /** Nodes that have started since it began, and those that were shut down in order. */
  reset: string[];
  ordered: string[];
}

export interface RestartsMemory {
  /** Running when last seen. */
  ran: Record<number, Guest>;
  quorateAt?: number;
  outage?: Outage;
  /** By incident: the guests that were still down when it was posted. */
  stillDown?: Record<string, readonly GuestName[]>;
}

/** Seconds: a shorter one resets no node, and its guests were seen all the time. */
const SHORT = 45;
/** How long after the outage all its guests are waited for, so that one message tells of them. */
const SETTLED = 45;
const AT_MOST = 300;

const STATUS = /^\/cluster\/(status|ha\/status\/current)$/;

export const restartsDetector: Detector<RestartsMemory> = {
  name: 'restarts',
  blank: { ran: {} },
  frozen: true,
  wants: (endpoint) => STATUS.test(pathOf(endpoint)) || /^\/cluster\/(resources|tasks)$/.test(pathOf(endpoint)),
  see(before, observation, world) {
    const path = pathOf(observation.endpoint);
    if (STATUS.test(path)) return { memory: seeAnswer(before, observation), news: [] };
    // Until somebody has quorum, these answers are of before.
    if (observation.status !== 200 || (before.outage && before.outage.backAt === undefined))
      return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      if (path === '/cluster/tasks') seeTasks(memory, observation);
      else seeResources(memory, observation);
      return [];
    });
  },
  pass(before, at, world) {
    const { outage } = before;
    if (!outage && before.stillDown) return stepped(before, world, (memory) => startedSince(memory, at, world));
    if (outage?.backAt === undefined || at - outage.backAt < SETTLED) return { memory: before, news: [] };
    const waits = Object.keys(outage.down).some((vmid) => outage.up[Number(vmid)] === undefined);
    if (waits && at - outage.backAt < AT_MOST) return { memory: before, news: [] };
    const { outage: _, ...memory } = before;
    const news = newsOf(outage, world.cluster, at);
    for (const { incident, guests = [], facts } of news)
      if (facts?.['stillDown'])
        memory.stillDown = { ...memory.stillDown, [incident]: guests.filter(({ vmid }) => !(vmid in outage.up)) };
    return { memory, news };
  },
};

/** The alert of guests that stayed down ends when none of them is down any more. */
function startedSince({ stillDown = {} }: RestartsMemory, at: number, world: DetectorWorld): Omit<News, 'cluster'>[] {
  return Object.entries(stillDown).flatMap(([incident, guests]) => {
    const gone = guests.filter(({ vmid }) => !(vmid in world.guests));
    const running = guests.filter(({ vmid }) => world.guests[vmid]?.status === 'running');
    if (gone.length + running.length < guests.length) return [];
    delete stillDown[incident];
    const end = { kind: 'guest-up', severity: 'info', phase: 'ends', incident, guests, at } as const;
    if (gone.length === 0) return { ...end, text: `Running again after the outage: ${guestNames(running)}` };
    return { ...end, unseen: true, text: `${guestNames(gone)}, removed after the outage` };
  });
}

function seeAnswer(before: RestartsMemory, observation: Observation): RestartsMemory {
  const { at, status } = observation;
  const quorate = quorumSaid(observation);
  const { outage, ...rest } = before;
  if (quorate === true) {
    if (!outage || outage.backAt !== undefined) return { ...before, quorateAt: at };
    return at - outage.since < SHORT
      ? { ...rest, quorateAt: at }
      : { ...before, quorateAt: at, outage: { ...outage, backAt: at } };
  }
  if (before.quorateAt === undefined || (status !== 0 && quorate !== false)) return before;
  const open = outage && outage.backAt === undefined ? outage : undefined;
  const next: Outage = { ...(open ?? { since: at, down: {}, up: {}, reset: [], ordered: [] }) };
  if (quorate === false) next.noQuorum = true;
  else next.silentAt ??= at;
  return { ...before, outage: next };
}

function seeResources(memory: RestartsMemory, { data, at }: Observation): void {
  const { outage } = memory;
  const isNew = (uptime = 0) => outage !== undefined && uptime !== 0 && at - uptime > outage.since;
  for (const { node, uptime } of nodeRows(data))
    if (isNew(uptime) && !outage?.reset.includes(node)) outage?.reset.push(node);
  for (const { type, node, vmid, name: called, status, uptime = 0 } of guestRows(data)) {
    const ran = memory.ran[vmid];
    const isSame = ran?.node === node && ran.type === type && ran.name === called;
    const guest = isSame ? ran : { vmid, type, node, ...(called ? { name: called } : {}) };
    if (outage && ran?.node === node) {
      if (status === 'stopped' || isNew(uptime)) outage.down[vmid] ??= guest;
      if (status === 'running' && outage.down[vmid]) outage.up[vmid] ??= at - uptime;
    }
    if (status === 'running') memory.ran[vmid] = guest;
    else if (status === 'stopped' && !outage) delete memory.ran[vmid];
  }
}

/** Starts tell finer times; a node that was shut down in order was not reset. */
function seeTasks({ outage, ran }: RestartsMemory, { data }: Observation): void {
  if (!outage) return;
  for (const { type, node, id, starttime, status } of readTasks(data)) {
    if (type === 'stopall' && starttime > outage.since - AT_MOST && !outage.ordered.includes(node))
      outage.ordered.push(node);
    const guest = ran[Number(id)];
    if (!/^(vz|qm)start$/.test(type) || guest?.node !== node || starttime <= outage.since) continue;
    outage.down[guest.vmid] ??= guest;
    if (!succeeded(status ?? '')) continue;
    outage.up[guest.vmid] = Math.min(outage.up[guest.vmid] ?? starttime, starttime);
  }
}

function newsOf(outage: Outage, cluster: string, at: number): News[] {
  const { noQuorum, since, silentAt, reset, ordered, up } = outage;
  const guests = Object.values(outage.down).filter(
    // What somebody restarted while only we saw nothing was no outage.
    ({ node }) => !ordered.includes(node) && (noQuorum || reset.includes(node)),
  );
  if (guests.length === 0) return [];
  const again = guests.filter(({ vmid }) => up[vmid] !== undefined);
  const still = guests.filter(({ vmid }) => up[vmid] === undefined);
  const from = silentAt ?? since;
  const until = again.length > 0 ? Math.max(from, ...again.map(({ vmid }) => up[vmid]!)) : undefined;
  const who = guests.length > 3 ? `${guests.length} guests` : guestNames(guests);
  return [
    {
      kind: 'guest-restarted',
      severity: 'warning',
      cluster,
      incident: `restart/${since}`,
      phase: 'opens',
      guests: guests.map(({ node: _, ...guest }) => guest),
      at,
      startedAt: from,
      ...(until === undefined || still.length > 0 ? {} : { endedAt: until }),
      text: [
        still.length === 0
          ? `${who} ${guests.length === 1 ? 'was' : 'were'} DOWN for about ${duration(until! - from)}`
          : `Still DOWN after the outage: ${guestNames(still)}`,
        noQuorum
          ? `The cluster had lost its quorum${reset.length > 0 ? ', and its nodes were reset' : ''}.`
          : `No node answered, and ${reset.join(', ')} started anew.`,
        ...(still.length === 0
          ? [guests.length === 1 ? 'It runs again on the same node.' : 'They run again on the same nodes.']
          : []),
        ...(still.length > 0 && again.length > 0 ? [`Running again: ${guestNames(again)}`] : []),
        ...(still.length > 0 ? [`Next: start ${guestName(still[0]!)}, or see in its log why it did not start.`] : []),
      ].join('\n'),
      facts: {
        nodes: [...new Set(guests.map(({ node }) => node))].sort(),
        ...(still.length > 0 ? { stillDown: true } : {}),
      },
    },
  ];
}
