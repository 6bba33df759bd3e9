import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, Fact, Table } from '../../../src/core/chat/card.ts';
import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import type { LastSeenCluster, LastSeenGuest, LastSeenStorage } from '../../../src/core/cluster/last-seen.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { type GuestRef, guestLabel } from '../../../src/core/pve/guest-label.ts';
import { GUEST_WORD } from '../../../src/core/pve/type-words.ts';
import { asCode, cardText, cardTimeNear } from '../../../src/core/text/card-text.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { countOf, formatAge, formatBytes, formatPercent } from '../../../src/core/text/format.ts';

/**
 * These cards answer for a silent cluster from what monitoring last saw. Their tables have the columns of the usual
 * ones, so that they can be joined, and every state in them begins with `was`.
 */

type Scene = Pick<ReadContext, 'clock' | 'zone'>;

const ageOf = (at: number, { clock }: Scene): string => `${formatAge(toSeconds(clock.now()) - at)} ago`;

function lastSeenCard(seen: LastSeenCluster, scene: Scene, summary: string, body: Partial<Card> = {}): Card {
  const time = cardTimeNear(toMs(seen.at), scene.clock.now(), scene.zone);
  return {
    ...body,
    title: `NO ANSWER, last seen ${ageOf(seen.at, scene)} with ${summary}: cluster ${seen.name}`,
    tone: 'bad',
    lines: [cardText`This is the state at ${time}. It may have changed since.`, ...(body.lines ?? [])],
  };
}

const tableOf = (columns: Table['columns'], rows: Table['rows']): Table | undefined =>
  rows.length > 0 ? { columns, rows } : undefined;
const nameOf = ({ vmid, name }: Pick<LastSeenGuest, 'vmid' | 'name'>): string => `${vmid} ${name || '?'}`;
const stateOf = ({ status }: LastSeenGuest): string => `was ${status}`;
const countRunning = (guests: readonly LastSeenGuest[]) => guests.filter(({ status }) => status === 'running').length;

function backupOf({ backupAt }: LastSeenGuest, scene: Scene): string {
  return backupAt === undefined ? 'no backup seen' : ageOf(backupAt, scene);
}

function replicasOf({ vmid }: LastSeenGuest, { replicas }: LastSeenCluster, scene: Scene): string {
  const own = replicas.filter((replica) => replica.vmid === vmid);
  return own.map(({ target, at }) => `copied to ${target} ${ageOf(at, scene)}`).join('; ') || 'no replica seen';
}

/** A list without a `type` has containers and VMs, so each row says which it is. */
export const listedName = (guest: Omit<GuestRef, 'node'>, type?: GuestType) =>
  type ? nameOf(guest) : guestLabel(guest);
export const listedWord = (type?: GuestType): string => (type ? GUEST_WORD[type] : 'guest');

export function lastSeenGuestList(
  type: GuestType | undefined,
  guests: readonly LastSeenGuest[],
  seen: LastSeenCluster,
  scene: Scene,
): Card {
  const rows = guests.map((guest) => [
    listedName(guest, type),
    stateOf(guest),
    guest.node,
    '',
    '',
    guest.tags.join(' '),
  ]);
  return lastSeenCard(seen, scene, `${countOf(guests.length, listedWord(type))}, ${countRunning(guests)} running`, {
    table: tableOf(['Guest', 'Status', 'Node', 'CPU', 'Memory', 'Notes'], rows),
  });
}

export function lastSeenGuestCard(guest: LastSeenGuest, seen: LastSeenCluster, scene: Scene): Card {
  const facts: Fact[] = [
    { label: 'Backup', value: backupOf(guest, scene) },
    { label: 'Replica', value: replicasOf(guest, seen, scene) },
  ];
  if (guest.hastate) facts.push({ label: 'HA', value: `was ${guest.hastate}` });
  if (guest.pool) facts.push({ label: 'Pool', value: guest.pool });
  if (guest.tags.length > 0) facts.push({ label: 'Tags', value: guest.tags.join(' ') });
  return lastSeenCard(seen, scene, `${guestLabel(guest)} ${guest.status} on ${guest.node}`, { facts, private: true });
}

export function lastSeenNodeList(seen: LastSeenCluster, scene: Scene): Card {
  const guestsByNode = Map.groupBy(seen.guests, ({ node }) => node);
  const rows = seen.nodes.map(({ name, online }) => {
    const guests = guestsByNode.get(name) ?? [];
    return [name, online ? 'was up' : 'was unreachable', '', '', '', `${countRunning(guests)}/${guests.length} ran`];
  });
  const up = seen.nodes.filter(({ online }) => online).length;
  return lastSeenCard(seen, scene, `${up} of ${countOf(seen.nodes.length, 'node')} up`, {
    table: tableOf(['Node', 'State', 'CPU', 'Memory', 'Up', 'Guests'], rows),
  });
}

export function requireLastSeenNode({ nodes }: LastSeenCluster, wanted: string): LastSeenCluster['nodes'][number] {
  return (
    findByName(nodes, wanted, ({ name }) => name) ??
    fail('not-found', {
      what: `There is no node ${wanted}`,
      why: `No node named ${wanted} was found`,
      next: cardText`see ${asCode('{root}node list')}`,
    })
  );
}

export function lastSeenNodeCard(wanted: string, seen: LastSeenCluster, scene: Scene): Card {
  const { name, online } = requireLastSeenNode(seen, wanted);
  const guests = seen.guests.filter(({ node }) => node === name);
  const table = copiesTable(guests, seen, scene);
  return lastSeenCard(seen, scene, `node ${name} ${online ? 'up' : 'UNREACHABLE'}`, { table });
}

/** What is needed to bring guests back: where each ran, and how old its copies are. */
export function lastSeenCopies(
  guests: readonly LastSeenGuest[],
  seen: LastSeenCluster,
  scene: Scene,
  lines?: Card['lines'],
): Card {
  const backedUp = guests.filter(({ backupAt }) => backupAt !== undefined).length;
  const summary = `backups of ${backedUp} of ${countOf(guests.length, 'guest')}`;
  return lastSeenCard(seen, scene, summary, { lines, table: copiesTable(guests, seen, scene) });
}

function copiesTable(guests: readonly LastSeenGuest[], seen: LastSeenCluster, scene: Scene): Table | undefined {
  const rows = guests.map((guest) => [
    nameOf(guest),
    stateOf(guest),
    guest.node,
    backupOf(guest, scene),
    replicasOf(guest, seen, scene),
  ]);
  return tableOf(['Guest', 'Status', 'Node', 'Backup', 'Replica'], rows);
}

export function lastSeenReplicas(guests: readonly LastSeenGuest[], seen: LastSeenCluster, scene: Scene): Card {
  const byVmid = new Map(guests.map((guest) => [guest.vmid, guest]));
  const rows = seen.replicas.flatMap(({ vmid, target, at }) => {
    const guest = byVmid.get(vmid);
    return guest ? [[nameOf(guest), 'was copied', ageOf(at, scene), `${guest.node} → ${target}`, '', '']] : [];
  });
  return lastSeenCard(seen, scene, countOf(rows.length, 'replica'), {
    table: tableOf(['Guest', 'State', 'Copy', 'Nodes', 'Schedule', 'Job'], rows),
  });
}

export function lastSeenHaList(seen: LastSeenCluster, scene: Scene): Card {
  const rows = seen.guests.flatMap((guest) =>
    guest.hastate ? [[nameOf(guest), 'unknown', `was ${guest.hastate}`, guest.node, '']] : [],
  );
  return lastSeenCard(seen, scene, `${countOf(rows.length, 'guest')} under HA`, {
    table: tableOf(['Guest', 'If its node fails', 'State', 'Node', 'May run on'], rows),
  });
}

export function lastSeenUpdates(wanted: string | undefined, seen: LastSeenCluster, scene: Scene): Card {
  const nodes = wanted === undefined ? seen.nodes : [requireLastSeenNode(seen, wanted)];
  const counts = seen.updates.filter(({ node }) => nodes.some(({ name }) => name === node));
  const facts = nodes.map(({ name }): Fact => {
    const counted = counts.find(({ node }) => node === name);
    const value = counted && `had ${countOf(counted.count, 'update')} ${ageOf(counted.at, scene)}`;
    return { label: name, value: value ?? 'unknown: monitoring remembers no updates' };
  });
  const total = counts.reduce((sum, { count }) => sum + count, 0);
  const summary = counts.length > 0 ? `${countOf(total, 'update')} known` : 'updates UNKNOWN';
  const lines = ['Monitoring keeps only their number, and may see only the packages of Proxmox.'];
  return lastSeenCard(seen, scene, summary, { facts, lines });
}

const fullnessOf = ({ used, total }: LastSeenStorage): number => used / total;
const placeOf = ({ id, node }: LastSeenStorage): string => (node === undefined ? id : `${id} on ${node}`);

export function lastSeenStorages(
  wanted: { readonly node?: string | undefined; readonly storage?: string | undefined },
  seen: LastSeenCluster,
  scene: Scene,
): Card {
  const onNode = wanted.node === undefined ? undefined : requireLastSeenNode(seen, wanted.node).name;
  const wantedId = findByName(seen.storages, wanted.storage ?? '', ({ id }) => id)?.id;
  const storages = seen.storages
    .filter(({ node }) => onNode === undefined || node === undefined || node === onNode)
    .filter(({ id }) => wanted.storage === undefined || id === wantedId)
    .toSorted((a, b) => fullnessOf(b) - fullnessOf(a));
  const [fullest] = storages;
  if (!fullest) return lastSeenCard(seen, scene, `no figures of ${wanted.storage ?? 'any storage'}`);
  const rows = storages.map((storage) => [
    placeOf(storage),
    `was ${formatPercent(fullnessOf(storage))} full`,
    formatBytes(Math.max(0, storage.total - storage.used)),
    ageOf(storage.at, scene),
  ]);
  return lastSeenCard(seen, scene, `${placeOf(fullest)} ${formatPercent(fullnessOf(fullest))} full`, {
    lines: ['What fills them cannot be read now.'],
    table: tableOf(['Storage', 'State', 'Free', 'Measured'], rows),
  });
}
