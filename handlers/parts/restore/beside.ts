import type { ArchivedGuest } from '../../../src/core/backups.ts';
import type { Backup, Guest, GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan, PlannedStep, Risk } from '../../../src/core/plan.ts';
import { guestLabel, startStep } from '../../../src/core/pve/operations.ts';
import { restoreStep } from '../../../src/core/pve/restore-operations.ts';
import { begun } from '../../../src/core/slices.ts';
import { date, dateTimeWithZone, dayNear, size, span } from '../../../src/core/text/format.ts';
import { chooseNumber, freeHostname, takenAddresses } from '../../ct/parts/create-names.ts';
import { isGood } from '../backups.ts';
import { guestTarget } from '../cards.ts';
import { knownNode, online } from '../checks.ts';
import { lookAheadAt } from '../fit/made.ts';
import { attempt } from '../guests.ts';
import { holds } from '../token-rights.ts';
import { usedNumbers } from '../used-numbers.ts';
import { mustBeIts, readArchive } from './archive.ts';
import { briefNumber } from './brief-number.ts';
import { copyParameters, newAddress, tiedToNode } from './copy.ts';
import { copyDescription } from './copy-mark.ts';
import type { CopyIntent, Restored } from './intent.ts';
import { jobsFor } from './jobs.ts';
import { droppedLines, emptyDisks, lackingPaths, shownLines } from './left-out.ts';
import { detachStep } from './on-node.ts';
import { nodeWithBackup, pickBackup } from './pick-backup.ts';
import { nodeForCopy } from './pick-node.ts';
import { roomFor } from './room.ts';

/** The plan of a restore beside the guest: it touches nothing that is there. */

export interface Wanted {
  readonly vmid: string;
  readonly from?: string | undefined;
  readonly hostname?: string | undefined;
  readonly node?: string | undefined;
  readonly storage?: string | undefined;
  readonly start?: boolean | undefined;
  readonly network?: boolean | undefined;
  /** The guest itself was destroyed. */
  readonly gone?: boolean;
  /** It is removed again at once: nobody needs to find it in the pool of its original. */
  readonly brief?: boolean;
}

/** All that was asked for or follows from it, each found free and possible. */
export async function chooseCopy(guest: Guest, wanted: Wanted, context: PlanContext<Restored>, what: string) {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const original = begun(attempt(() => reader.guestDetail(guest)));
  const number = begun(numberFor(guest, wanted, context, what));
  const asked = knownNode(nodes, wanted.node ?? (await nodeWithBackup(guest, nodes, context)), what);
  online(asked, nodes, what);
  lookAheadAt(asked.name, everything);
  const backup = await pickBackup(guest, asked.name, wanted.from, what, context);
  const archived = await readArchive(guest, backup, asked.name, what, context);
  const source = { backup, archived, starts: wanted.start ?? false };
  const node = wanted.node === undefined ? await nodeForCopy(asked, guest, source, context) : asked;
  const up = online(node, nodes, what);
  const read = await original;
  const detail = 'value' in read ? read.value : undefined;
  mustBeIts(guest, detail, archived, backup, what);
  const usual = usualStorages(detail, archived, context);
  const place = { type: guest.type, node: node.name, storage: wanted.storage, usual };
  const room = roomFor(place, await everything.storages(node.name), backup, archived, detail, what);
  const numbered = await number;
  const name = await nameFor(guest, backup, wanted.hostname, what, context);
  const copy = { node: node.name, type: guest.type, vmid: numbered.vmid, name };
  const tied = tiedToNode(archived);
  const detach = tied.length > 0 ? await detachStep(copy, tied, context) : undefined;
  if (wanted.start && detach && 'why' in detach) mayStart(tied, detach.why, guest, wanted.gone, what);
  if (wanted.start && wanted.network && guest.type === 'qemu' && !wanted.gone)
    fail('conflict', {
      what,
      why: 'Inside, the copy may have the address of the original, and then both would answer there',
      next: 'leave network:yes out, change the address in its console, then connect it in Proxmox',
    });
  const alone = wanted.brief && (await holds(context, 'VM.Allocate', `/vms/${copy.vmid}`));
  const pool = alone ? undefined : guest.pool;
  const jobs = await jobsFor({ ...copy, pool }, context);
  return {
    ...{ archived, backup, copy, detach, detail, jobs, tied, pool, room, address: numbered.address },
    start: wanted.start ?? false,
    network: (wanted.network ?? false) && archived.cards.length > 0,
    guards: [up, ...room.guards],
  };
}

async function numberFor(guest: Guest, { brief, node }: Wanted, context: PlanContext<Restored>, what: string) {
  const used = begun(usedNumbers(context, [node ?? guest.node]));
  if (brief) return briefNumber(await used, context, what);
  return chooseNumber(undefined, await takenAddresses(context), context, what, await used);
}

export type Chosen = Awaited<ReturnType<typeof chooseCopy>>;

/** What makes the copy; its description tells whoever finds it what it is. */
export function copySteps(guest: Guest, chosen: Chosen, { asker, zone }: PlanContext): readonly PlannedStep[] {
  const { address, archived, backup, copy, detach, network, pool, room } = chosen;
  const params = copyParameters(archived, {
    ...{ type: guest.type, name: copy.name, storage: room.storage.id, network, address, pool },
    description: copyDescription(guest, dateTimeWithZone(backup.at * 1000, zone), asker.id),
  });
  return [restoreStep(copy, backup.volid, params), ...(detach && 'step' in detach ? [detach.step] : [])];
}

/** What must hold, and what nobody else may take meanwhile. */
export function heldFor({ address, backup, copy: { name, vmid }, guards }: Chosen, cluster: string) {
  return {
    guards: [
      ...guards,
      { code: `backup:${backup.volid}`, says: 'the backup is there and can be read' },
      { code: `vmid-free:${vmid}`, says: `the number ${vmid} is free` },
      { code: `hostname-free:${name}`, says: `the name ${name} is free` },
    ],
    reserves: [
      `vmid/${cluster}/${vmid}`,
      ...(address ? [`address/${cluster}/${address.ip}`] : []),
      `hostname/${cluster}/${name}`,
    ],
    locks: [`guest/${cluster}/${vmid}`],
  };
}

export async function planBeside(
  guest: Guest,
  wanted: Wanted,
  context: PlanContext<Restored>,
): Promise<PlanBody<CopyIntent>> {
  const label = guestLabel(guest);
  const what = `${label} was not restored`;
  const chosen = await chooseCopy(guest, wanted, context, what);
  const { archived, backup, copy, detail, jobs, room, start } = chosen;
  return {
    refusal: what,
    target: guestTarget(guest, { identity: detail?.mac ?? archived.mac ?? '' }),
    title: `Restore ${wanted.gone ? '' : 'a copy of '}${label} on ${copy.node}, as ${copy.vmid} ${copy.name}`,
    intent: {
      ...intentOf(label, chosen),
      ...(jobs.length > 0 ? { jobs: jobs.map(({ id }) => id) } : {}),
      ...(wanted.gone ? { gone: true } : {}),
    },
    observations: observations(chosen, context),
    risks: [...room.risks, ...damaged(backup), ...connected(chosen)],
    steps: [...copySteps(guest, chosen, context), ...(start ? [startStep(copy, { undo: true })] : [])],
    ...heldFor(chosen, context.reader.name),
  };
}

export function intentOf(
  guest: string,
  { address, archived, backup, copy, detach, network, room, start, tied }: Chosen,
): CopyIntent {
  const isDetached = detach !== undefined && 'step' in detach;
  const { node, type, vmid, name } = copy;
  const [card] = archived.cards;
  const ip = card && type === 'lxc' ? /^ip=([^,]+)/.exec(newAddress(card, { address }, true))?.[1] : undefined;
  const rawLines = shownLines(droppedLines(archived.setup));
  return {
    ...{ guest, node, vmid, name, backup: backup.volid, at: backup.at, storage: room.storage.id, start, network },
    empty: emptyDisks(archived),
    folders: lackingPaths(type, archived),
    tied: isDetached ? [] : tied,
    address: ip ?? null,
    ...(isDetached ? { removed: tied } : {}),
    ...(rawLines.length > 0 ? { rawLines } : {}),
  };
}

export function observations({ backup, copy, jobs, room }: Chosen, { clock, zone }: PlanContext): Plan['observations'] {
  const { id, free } = room.storage;
  const at = backup.at * 1000;
  const age = span((clock.now() - at) / 1000);
  return [
    {
      label: 'Backup',
      value: `${dayNear(at, clock.now(), zone)}, ${age} ago, ${size(backup.size)} on ${backup.storage}`,
    },
    { label: 'Free', value: free === undefined ? 'unknown' : `${size(free)} on ${id} of ${copy.node}` },
    ...(jobs.length > 0 ? [{ label: 'Also backed up by', value: jobs.map((job) => job.id).join(', ') }] : []),
  ];
}

function usualStorages(detail: GuestDetail | undefined, { disks }: ArchivedGuest, { defaults }: PlanContext) {
  return [...(detail?.volumes ?? []), ...disks].map(({ storage }) => storage).concat(defaults.ct.storage);
}

/** `nutrition-backup-22dec`, and with a number behind it when there is one already. */
async function nameFor(
  guest: Guest,
  { at }: Backup,
  wanted: string | undefined,
  what: string,
  context: PlanContext<Restored>,
): Promise<string> {
  if (wanted !== undefined) {
    await freeHostname(wanted, context, what);
    return wanted;
  }
  const { everything, previous, reserved, reader, zone } = context;
  const [, day, month] = date(at * 1000, zone)
    .toLowerCase()
    .split(' ');
  const base = `${guest.name.toLowerCase().replaceAll('.', '-').slice(0, 45)}-backup-${day!}${month!}`;
  const names = new Set((await everything.guests()).map(({ name }) => name.toLowerCase()));
  const isFree = (name: string) => !names.has(name) && !reserved.has(`hostname/${reader.name}/${name}`);
  const before = previous?.intent.name;
  if (before !== undefined && isFree(before)) return before;
  for (let n = 1; ; n += 1) {
    const name = n === 1 ? base : `${base}-${n}`;
    if (isFree(name)) return name;
  }
}

/** Where the node does not take these away, the card of the copy says how. */
function mayStart(
  tied: readonly string[],
  reason: string,
  { type, vmid }: Guest,
  gone: boolean | undefined,
  what: string,
): void {
  const does = gone
    ? `It would use ${tied.join(', ')} of its node once it runs`
    : `The copy would share ${tied.join(', ')} with the original once it runs`;
  fail('conflict', {
    what,
    why: `${does}, and the bot cannot take that away: ${reason}`,
    next: `restore it without start:yes, then read there what to type: {root}${type === 'lxc' ? 'ct' : 'vm'} restore vmid:${vmid}`,
  });
}

export const damaged = ({ verified, ...backup }: Backup): readonly Risk[] =>
  isGood({ ...backup, ...(verified ? { verified } : {}) })
    ? []
    : [{ code: 'damaged-backup', says: 'The backup server found this backup DAMAGED: data may be missing.' }];

const connected = ({ copy, network, start }: Chosen): readonly Risk[] =>
  network
    ? [
        {
          code: 'network',
          says: `It is connected to the network${start ? ' and starts' : ''}: what runs in it may send mail or change data elsewhere a second time.${copy.type === 'qemu' ? ' Inside, it may have the address of the original.' : ''}`,
        },
      ]
    : [];
