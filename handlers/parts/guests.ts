import type { Card, Fact } from '../../src/core/card.ts';
import type {
  Backup,
  Guest,
  GuestDetail,
  GuestType,
  HaService,
  Node,
  ReplicationJob,
  ReplicationState,
} from '../../src/core/cluster.ts';
import type { Answered, ReadContext } from '../../src/core/command.ts';
import { copiedDisks, isSearched, standingOf } from '../../src/core/copies.ts';
import { Failed } from '../../src/core/failure.ts';
import type { Period } from '../../src/core/history.ts';
import { perObject } from '../../src/core/per-object.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { count, mebibytes, percent, size, span, usedOf } from '../../src/core/text/format.ts';
import { newestGood, notBackedUp } from './backups.ts';
import { knownNode } from './checks.ts';
import { graphCard, graphOffers } from './graphs.ts';
import { outsideOf } from './outside.ts';
import { haSid } from './risks.ts';
import { copiesSeenBy } from './seen-copies.ts';

/** Lists and details of containers and VMs, which differ in little. */

export interface GuestFilter {
  readonly node?: string;
  readonly tag?: string;
}

const NOUN = { lxc: 'ct', qemu: 'vm' } as const;
const LABEL = { lxc: 'container', qemu: 'VM' } as const;

export async function listGuests(type: GuestType, filter: GuestFilter, context: ReadContext): Promise<Card> {
  const { reader, root } = context;
  const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
  const offline = new Set(nodes.filter((node) => !node.online).map((node) => node.name));
  const shown = guests.filter((guest) => guest.type === type && fits(guest, filter));
  let [running, unknown] = [0, 0];
  const rows = shown.map((guest) => {
    const status = statusOf(guest, offline);
    if (status === 'running') running += 1;
    else if (status.startsWith('unknown')) unknown += 1;
    const memory = status === 'running' ? usedOf(guest.memoryUsed, guest.memoryTotal) : '';
    return [`${guest.vmid} ${guest.name || '?'}`, status, guest.node, memory, notesOf(guest)];
  });
  if (shown.length === 0) return noneOf(type, filter, nodes, context);
  return {
    title: `${count(shown.length, LABEL[type])}, ${running} running${unknown ? `, ${unknown} UNKNOWN` : ''}: cluster ${reader.name}`,
    tone: unknown > 0 ? 'warning' : 'plain',
    table: { columns: ['Guest', 'Status', 'Node', 'Memory', 'Notes'], rows },
    footer: `${root}${NOUN[type]} show ${shown[0]!.vmid} for more`,
  };
}

/** An empty list must not come from a misspelt node. */
function noneOf(type: GuestType, { node, tag }: GuestFilter, nodes: readonly Node[], { reader }: ReadContext): Card {
  const there = node !== undefined && nodes.length > 0 ? knownNode(nodes, node, 'Nothing was listed').name : node;
  const which = `${there === undefined ? '' : ` on ${there}`}${tag === undefined ? '' : ` with the tag ${tag}`}`;
  return { title: `No ${LABEL[type]}${which} that you may see: cluster ${reader.name}`, tone: 'plain' };
}

function fits(guest: Guest, filter: GuestFilter): boolean {
  if (filter.node !== undefined && guest.node.toLowerCase() !== filter.node.toLowerCase()) return false;
  const wanted = filter.tag?.split(/[,;\s]+/);
  return wanted === undefined || guest.tags.some((tag) => wanted.includes(tag.toLowerCase()));
}

/** Proxmox goes on listing the last state of guests whose node is unreachable; for minutes none of it is true (VE 9.1). */
export function statusOf(guest: Guest, offline: ReadonlySet<string>): string {
  if (offline.has(guest.node)) return 'unknown (node unreachable)';
  return guest.status;
}

function notesOf(guest: Guest): string {
  if (!guest.lock && !guest.hastate) return tagsText(guest.tags);
  const notes = `${guest.lock ? `locked: ${guest.lock} ` : ''}${guest.hastate ? `HA ${guest.hastate} ` : ''}`;
  return (notes + tagsText(guest.tags)).trimEnd();
}

/** Guests with the same tags share their list. */
const tagsText = perObject((tags: readonly string[]) => tags.join(' '));

export async function showGuest(
  type: GuestType,
  wanted: string,
  period: Period | undefined,
  context: ReadContext,
): Promise<Answered> {
  const { reader } = context;
  const guest = await reader.findGuest(wanted, type);
  const shown = { command: type === 'lxc' ? 'ct show' : 'vm show', options: { vmid: String(guest.vmid) } };
  if (period) return graphCard(guestLabel(guest), shown, period, await reader.guestHistory(guest, period), context);
  const nodes = await reader.nodes();
  const offline = new Set(nodes.filter((node) => !node.online).map((node) => node.name));
  const [detail, jobs, states, services, backups] = await Promise.all([
    attempt(() => reader.guestDetail(guest)),
    attempt(() => reader.replicationJobs()),
    attempt(() => reader.replicationState(guest.node)),
    attempt(() => reader.haServices()),
    attempt(() => reader.backups(guest)),
  ]);
  const now = context.clock.now() / 1000;
  const status = statusOf(guest, offline);
  const seen = await copiesSeenBy(context);
  const sent = standingOf(copiedDisks(guest, seen), now, isSearched(guest, seen));
  const outside = 'value' in detail ? outsideOf(detail.value, 'all') : [];
  return {
    title: `${guestLabel(guest)}: ${status} on ${guest.node}`,
    tone: status.startsWith('unknown') || guest.lock ? 'warning' : status === 'running' ? 'good' : 'plain',
    ...(outside.length > 0 ? { lines: outside } : {}),
    facts: [
      ...usage(guest, status),
      ...configuration(detail),
      { label: 'HA', value: describe(services, (all) => haText(all, guest)) },
      { label: 'Replication', value: describe(jobs, (all) => replicationText(all, states, guest, now)) },
      ...(sent ? [{ label: 'ZFS copy', value: `${sent.state === 'old' ? 'LATE: ' : ''}${sent.says}` }] : []),
      { label: 'Backup', value: describe(backups, (all) => backupText(all, now)) },
      ...(guest.lock ? [{ label: 'Lock', value: guest.lock }] : []),
      ...(guest.pool ? [{ label: 'Pool', value: guest.pool }] : []),
      ...(guest.tags.length > 0 ? [{ label: 'Tags', value: guest.tags.join(' ') }] : []),
    ],
    offers: offline.has(guest.node) ? [] : graphOffers(shown),
    private: true,
  };
}

type Attempt<T> = { readonly value: T } | { readonly failed: string };

/** One part of an answer may be missing without taking the rest with it; the card then says why. */
export async function attempt<T>(look: () => Promise<T>): Promise<Attempt<T>> {
  try {
    return { value: await look() };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { failed: error.failure.why };
  }
}

export function describe<T>(result: Attempt<T>, say: (value: T) => string): string {
  return 'value' in result ? say(result.value) : `cannot be read: ${result.failed}`;
}

function usage(guest: Guest, status: string): readonly Fact[] {
  if (status !== 'running') return [];
  return [
    ...(guest.uptime === undefined ? [] : [{ label: 'Up', value: span(guest.uptime) }]),
    { label: 'Memory', value: usedOf(guest.memoryUsed, guest.memoryTotal) },
    ...(guest.diskTotal && guest.disk !== undefined && guest.disk > 0
      ? [{ label: 'Disk', value: `${usedOf(guest.disk, guest.diskTotal)}, ${percent(guest.disk / guest.diskTotal)}` }]
      : []),
  ];
}

function configuration(detail: Attempt<GuestDetail>): readonly Fact[] {
  if ('failed' in detail) return [{ label: 'Configuration', value: `cannot be read: ${detail.failed}` }];
  const { value } = detail;
  const note = firstWords(value.description);
  return [
    { label: 'Size', value: sizeText(value) },
    ...value.networks.map((card) => ({
      label: card.name,
      value: [card.ip ?? 'no address', card.bridge, card.gateway ? `gw ${card.gateway}` : undefined, card.mac]
        .filter((part) => part !== undefined)
        .join(' '),
    })),
    ...value.volumes.map((volume) => ({
      label: volume.key,
      value: [
        volume.volid,
        ...(volume.size ? [volume.size] : []),
        ...(volume.replicate ? [] : ['not replicated']),
        ...(notBackedUp([volume]).length > 0 ? ['NOT in backups'] : []),
      ].join(', '),
    })),
    { label: 'Options', value: optionsText(value) },
    ...(note ? [{ label: 'Note', value: note }] : []),
  ];
}

/** Proxmox shows notes as Markdown, and scripts that make guests fill them with HTML. */
function firstWords(notes: string): string | undefined {
  const text = notes.replace(/<!--[\s\S]*?(-->|$)|<\/?[a-z][a-z0-9]*(\s[^<>]*)?\/?>/gi, '');
  return text
    .split('\n')
    .map((line) => line.trim())
    .find((line) => line !== '');
}

function sizeText(detail: GuestDetail): string {
  return [
    detail.cores === undefined ? undefined : count(detail.cores, 'core'),
    detail.memoryTotal === undefined ? undefined : size(detail.memoryTotal),
    detail.swap === undefined ? undefined : `swap ${mebibytes(detail.swap)}`,
  ]
    .filter((part) => part !== undefined)
    .join(', ');
}

function optionsText(detail: GuestDetail): string {
  return [
    `protection ${detail.protection ? 'on' : 'off'}`,
    `onboot ${detail.onboot ? 'on' : 'off'}`,
    ...(detail.type === 'lxc' ? [detail.unprivileged ? 'unprivileged' : 'PRIVILEGED'] : []),
    ...(detail.features ? [detail.features] : []),
  ].join(', ');
}

function haText(services: readonly HaService[], guest: Guest): string {
  const service = services.find((candidate) => candidate.sid === haSid(guest));
  if (!service) return 'not managed by HA';
  const [state, wanted] = [service.state ?? service.crmState ?? 'queued', service.requested ?? 'started'];
  return state === wanted ? state : `${state}, should be ${wanted}`;
}

function replicationText(
  jobs: readonly ReplicationJob[],
  states: Attempt<readonly ReplicationState[]>,
  guest: Guest,
  now: number,
): string {
  const own = jobs.filter((job) => job.guest === guest.vmid);
  if (own.length === 0) return 'none';
  return own
    .map((job) => {
      const state = 'value' in states ? states.value.find((candidate) => candidate.id === job.id) : undefined;
      const age = state && state.lastSync > 0 ? `synced ${span(now - state.lastSync)} ago` : 'last sync unknown';
      return `${job.id} to ${job.target} ${scheduleText(job.schedule)}, ${job.disabled ? 'DISABLED, ' : ''}${age}`;
    })
    .join('; ');
}

export function backupText(backups: readonly Backup[], now: number): string {
  const newest = newestGood(backups);
  if (newest) return `${span(now - newest.at)} ago on ${newest.storage}, ${size(newest.size)}`;
  return backups.length > 0 ? 'only DAMAGED ones: their verification failed' : 'none found';
}

/** One that exists, or that was destroyed and has backups: only who may restore it finds that. */
export async function findOrGone(
  { reader }: Pick<ReadContext, 'reader'>,
  wanted: string,
  type?: GuestType,
  node?: string,
): Promise<{ readonly guest: Guest; readonly gone: boolean }> {
  try {
    return { guest: await reader.findGuest(wanted, type), gone: false };
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'not-found') throw error;
    const guest = await reader.findGone(wanted, type, node);
    if (guest) return { guest, gone: true };
    throw error;
  }
}

/** A refusal of the node as that of this command. `missing`: what to try when something is not there. */
export async function refusedAs<T>(what: string, work: () => Promise<T>, missing?: string): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const next = missing !== undefined && error.failure.kind === 'not-found' ? missing : error.failure.next;
    throw new Failed({ ...error.failure, what, next }, { cause: error });
  }
}
