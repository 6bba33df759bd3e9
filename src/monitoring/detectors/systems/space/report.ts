import { count, size } from '../../../../core/text/format.ts';
import { guestName } from '../../guest-names.ts';
import { type Marked, type MarkedParts, ofGuest } from '../of-guest.ts';
import { ANSWERED, unread } from '../readings.ts';
import type { Scene } from '../system.ts';
import type { Gauge } from './gauge.ts';
import { diskOf, nameOf } from './guest-trouble.ts';
import { fillOf, freeOf } from './history.ts';
import type { Answer, GuestSpace, SpaceMemory } from './memory.ts';
import { type Member, worstFirst } from './places.ts';
import { percentOf } from './words.ts';

/** For `system show space`: the fullest first, and what cannot be seen. */

const ROWS = 40;

interface Row {
  readonly gauge: Gauge;
  readonly name: () => string;
  readonly vmid?: number;
}

function memberName({ is, name, node }: Member): string {
  if (is === 'root') return `${name} root disk`;
  return [node, is === 'pool' ? `pool ${name}` : name].filter(Boolean).join(' ');
}

export function tableOf(members: readonly Member[], memory: SpaceMemory, { world }: Scene): MarkedParts['table'] {
  let rows: Row[] = [];
  let least = 0;
  // Sorting ten thousand disks at every look would hold everything else up.
  const add = (gauge: Gauge, name: () => string, vmid?: number) => {
    rows.push({ gauge, name, vmid });
    if (rows.length < 2 * ROWS) return;
    rows = rows.sort(worstFirst).slice(0, ROWS);
    least = Math.min(...rows.map((row) => fillOf(row.gauge)));
  };
  const mayShow = (gauge: Gauge) => gauge.alarm !== undefined || fillOf(gauge) > least || rows.length < ROWS;
  for (const member of members) if (mayShow(member.gauge)) add(member.gauge, () => memberName(member));
  for (const key in memory.guests) {
    const { disks } = memory.guests[key]!;
    const vmid = Number(key);
    for (const id in disks)
      if (mayShow(disks[id]!)) add(disks[id]!, () => nameOf(diskOf(vmid, id, memory, world)), vmid);
  }
  return {
    columns: ['Disk', 'Full', 'Free'],
    rows: rows
      .sort(worstFirst)
      .slice(0, ROWS)
      .map(({ gauge, name, vmid }) => ofGuest(vmid, [name(), percentOf(gauge), size(freeOf(gauge))])),
  };
}

const stateOfAgent = ({ byApi, byNode }: GuestSpace): Answer['state'] | undefined =>
  byApi?.state === 'refused' ? (byNode ?? byApi).state : byApi?.state;

const NAMED = 5;

/** A VM that never had an agent is no news. One whose agent has fallen silent is unknown. */
export function gapsOf(memory: SpaceMemory, scene: Scene): Pick<MarkedParts, 'lines' | 'unknown'> {
  const { guests, limits } = scene.world;
  const [silent, without]: [Marked<string>[], Marked<string>[]] = [[], []];
  let isRefused = false;
  for (const key in memory.guests) {
    const known = memory.guests[key]!;
    const state = stateOfAgent(known);
    const guest = guests[Number(key)];
    if (state === undefined || state === 'ok' || guest?.status !== 'running') continue;
    isRefused ||= state === 'refused';
    const wasSeen = Object.keys(known.disks).length > 0;
    if (wasSeen && silent.length < NAMED)
      silent.push(ofGuest(guest.vmid, `Disks of ${guestName(guest)}: its guest agent does not answer`));
    if (!wasSeen && state !== 'refused' && without.length < NAMED)
      without.push(
        ofGuest(guest.vmid, `Not seen: the disks of ${guestName(guest)}, which has no guest agent running.`),
      );
  }
  const { tooOld = [], others = [] } = Object.groupBy(Object.entries(memory.volumes), ([, { failed }]) =>
    failed?.status === ANSWERED.refused ? 'tooOld' : 'others',
  );
  const away = Object.values(memory.storages).filter(({ isAway, at }) => isAway && at < (memory.seenAt ?? at));
  return {
    unknown: [
      ...(away.length > 0 ? [`${count(away.length, 'storage')}, such as ${away[0]!.storage}: not available`] : []),
      ...unread('Mount points of containers', Object.fromEntries(others), scene),
      ...silent,
    ],
    lines: [
      ...(limits.withAgent.length === 0
        ? ['Not seen: mount points of containers. That needs SSH access to the nodes.']
        : []),
      ...unread('Not seen: mount points of containers', Object.fromEntries(tooOld), scene),
      ...(Object.values(memory.guests).some((guest) => guest.hasBindMounts)
        ? ['Not measured: bind mounts of containers. They count for the pool or disk that they lie on.']
        : []),
      ...(isRefused ? [NO_RIGHT] : []),
      ...without,
    ],
  };
}

const NO_RIGHT =
  'Not seen: disks inside VMs. That needs VM.GuestAgent.Audit on Proxmox VE 9, or a program on the node that allows the VM.';
