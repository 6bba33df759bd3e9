import type { ArchivedGuest } from '../../../src/core/backups.ts';
import type { Fact } from '../../../src/core/card.ts';
import type { Backup, Guest, GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan, PlannedStep, Risk } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { startStep } from '../../../src/core/pve/guest-power-steps.ts';
import { restoreStep } from '../../../src/core/pve/restore-operations.ts';
import { begun } from '../../../src/core/slices.ts';
import { date, dateTimeWithZone, dayNear, size, span } from '../../../src/core/text/format.ts';
import { toMs, toSeconds } from '../../../src/core/time-units.ts';
import { chooseNumber, freeHostname, takenAddresses } from '../../ct/parts/create-names.ts';
import { answerOf, attempt } from '../attempt.ts';
import { isGood } from '../backups.ts';
import { guestTarget } from '../cards.ts';
import { knownNode, online } from '../checks.ts';
import { lookAheadAt } from '../fit/made.ts';
import { GUEST_NOUN } from '../guest-words.ts';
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

/** This file plans a restore as a copy beside the guest, which touches nothing that exists. */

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
  /** The copy is removed again at once, so nobody needs to find it in the pool of its original. */
  readonly brief?: boolean;
}

/** Settles the backup, node, storage, vmid and name of the copy, and makes sure that each is free and possible. */
export async function chooseCopy(guest: Guest, wanted: Wanted, context: PlanContext<Restored>, what: string) {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const original = begun(attempt(() => reader.guestDetail(guest)));
  const pendingVmid = begun(chooseVmid(guest, wanted, context, what));
  const preferredNode = knownNode(nodes, wanted.node ?? (await nodeWithBackup(guest, nodes, context)), what);
  online(preferredNode, nodes, what);
  lookAheadAt(preferredNode.name, everything);
  const backup = await pickBackup(guest, preferredNode.name, wanted.from, what, context);
  const archived = await readArchive(guest, backup, preferredNode.name, what, context);
  const source = { backup, archived, starts: wanted.start ?? false };
  const node = wanted.node === undefined ? await nodeForCopy(preferredNode, guest, source, context) : preferredNode;
  const onlineGuard = online(node, nodes, what);
  const detail = answerOf(await original);
  mustBeIts(guest, detail, archived, backup, what);
  const usual = usualStorages(detail, archived, context);
  const place = { type: guest.type, node: node.name, storage: wanted.storage, usual };
  const room = roomFor(place, await everything.storages(node.name), backup, archived, detail, what);
  const numbered = await pendingVmid;
  const name = await chooseName(guest, backup, wanted.hostname, what, context);
  const copy = { node: node.name, type: guest.type, vmid: numbered.vmid, name };
  const tied = tiedToNode(archived);
  const detach = tied.length > 0 ? await detachStep(copy, tied, context) : undefined;
  if (wanted.start && detach && 'why' in detach) refuseStart(tied, detach.why, guest, wanted.gone, what);
  if (wanted.start && wanted.network && guest.type === 'qemu' && !wanted.gone)
    fail('conflict', {
      what,
      why: 'Inside, the copy may have the address of the original, and then both would answer there',
      next: 'leave network:yes out, change the address in its console, then connect it in Proxmox',
    });
  const skipsPool = wanted.brief && (await holds(context, 'VM.Allocate', `/vms/${copy.vmid}`));
  const pool = skipsPool ? undefined : guest.pool;
  const jobs = await jobsFor({ ...copy, pool }, context);
  return {
    archived,
    backup,
    copy,
    detach,
    detail,
    jobs,
    tied,
    pool,
    room,
    address: numbered.address,
    start: wanted.start ?? false,
    network: (wanted.network ?? false) && archived.cards.length > 0,
    guards: [onlineGuard, ...room.guards],
  };
}

async function chooseVmid(guest: Guest, { brief, node }: Wanted, context: PlanContext<Restored>, what: string) {
  const used = begun(usedNumbers(context, [node ?? guest.node]));
  if (brief) return briefNumber(await used, context, what);
  return chooseNumber(undefined, await takenAddresses(context), context, what, await used);
}

export type Chosen = Awaited<ReturnType<typeof chooseCopy>>;

/** These steps make the copy. Its description says what it is, for anybody who finds it later. */
export function copySteps(guest: Guest, chosen: Chosen, { asker, zone }: PlanContext): readonly PlannedStep[] {
  const { address, archived, backup, copy, detach, network, pool, room } = chosen;
  const params = copyParameters(archived, {
    type: guest.type,
    name: copy.name,
    storage: room.storage.id,
    network,
    address,
    pool,
    description: copyDescription(guest, dateTimeWithZone(toMs(backup.at), zone), asker.id),
  });
  const steps: PlannedStep[] = [restoreStep(copy, backup.volid, params)];
  if (detach && 'step' in detach) steps.push(detach.step);
  return steps;
}

/** Returns what must hold, and what no other request may take meanwhile. */
export function heldFor({ address, backup, copy: { name, vmid }, guards }: Chosen, cluster: string) {
  const reserves = [`vmid/${cluster}/${vmid}`];
  if (address) reserves.push(`address/${cluster}/${address.ip}`);
  reserves.push(`hostname/${cluster}/${name}`);
  return {
    guards: [
      ...guards,
      { code: `backup:${backup.volid}`, says: 'the backup is there and can be read' },
      { code: `vmid-free:${vmid}`, says: `the number ${vmid} is free` },
      { code: `hostname-free:${name}`, says: `the name ${name} is free` },
    ],
    reserves,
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
  const restored = wanted.gone ? label : `a copy of ${label}`;
  let intent = intentOf(label, chosen);
  if (jobs.length > 0) intent = { ...intent, jobs: jobs.map(({ id }) => id) };
  if (wanted.gone) intent = { ...intent, gone: true };
  const steps = [...copySteps(guest, chosen, context)];
  if (start) steps.push(startStep(copy, { undo: true }));
  return {
    refusal: what,
    target: guestTarget(guest, { identity: detail?.mac ?? archived.mac ?? '' }),
    title: `Restore ${restored} on ${copy.node}, as ${copy.vmid} ${copy.name}`,
    intent,
    observations: observations(chosen, context),
    risks: [...room.risks, ...damaged(backup), ...networkRisks(chosen)],
    steps,
    ...heldFor(chosen, context.reader.name),
  };
}

export function intentOf(
  guest: string,
  { address, archived, backup, copy, detach, network, room, start, tied }: Chosen,
): CopyIntent {
  const { node, type, vmid, name } = copy;
  const [card] = archived.cards;
  let ip: string | undefined;
  if (card && type === 'lxc') ip = /^ip=([^,]+)/.exec(newAddress(card, { address }, true))?.[1];
  let intent: CopyIntent = {
    guest,
    node,
    vmid,
    name,
    backup: backup.volid,
    at: backup.at,
    storage: room.storage.id,
    start,
    network,
    empty: emptyDisks(archived),
    folders: lackingPaths(type, archived),
    tied,
    address: ip ?? null,
  };
  if (detach && 'step' in detach) intent = { ...intent, tied: [], removed: tied };
  const rawLines = shownLines(droppedLines(archived.setup));
  if (rawLines.length > 0) intent = { ...intent, rawLines };
  return intent;
}

export function observations({ backup, copy, jobs, room }: Chosen, { clock, zone }: PlanContext): Plan['observations'] {
  const { id, free } = room.storage;
  const at = toMs(backup.at);
  const age = span(toSeconds(clock.now() - at));
  const facts: Fact[] = [
    {
      label: 'Backup',
      value: `${dayNear(at, clock.now(), zone)}, ${age} ago, ${size(backup.size)} on ${backup.storage}`,
    },
    { label: 'Free', value: free === undefined ? 'unknown' : `${size(free)} on ${id} of ${copy.node}` },
  ];
  if (jobs.length > 0) facts.push({ label: 'Also backed up by', value: jobs.map((job) => job.id).join(', ') });
  return facts;
}

function usualStorages(detail: GuestDetail | undefined, { disks }: ArchivedGuest, { defaults }: PlanContext) {
  return [...(detail?.volumes ?? []), ...disks].map(({ storage }) => storage).concat(defaults.ct.storage);
}

/** The default name is like `nutrition-backup-22dec`, with a number behind it when that is taken. */
async function chooseName(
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
  const [, ...dayAndMonth] = date(toMs(at), zone).toLowerCase().split(' ');
  const base = `${guest.name.toLowerCase().replaceAll('.', '-').slice(0, 45)}-backup-${dayAndMonth.join('')}`;
  const names = new Set((await everything.guests()).map(({ name }) => name.toLowerCase()));
  const isFree = (name: string) => !names.has(name) && !reserved.has(`hostname/${reader.name}/${name}`);
  const plannedName = previous?.intent.name;
  if (plannedName !== undefined && isFree(plannedName)) return plannedName;
  for (let suffix = 1; ; suffix += 1) {
    const name = suffix === 1 ? base : `${base}-${suffix}`;
    if (isFree(name)) return name;
  }
}

/** A copy must not start while it is tied to its node. The card of a stopped copy says how to untie it. */
function refuseStart(
  tied: readonly string[],
  reason: string,
  { type, vmid }: Guest,
  gone: boolean | undefined,
  what: string,
): void {
  const settings = tied.join(', ');
  let consequence = `The copy would share ${settings} with the original once it runs`;
  if (gone) consequence = `It would use ${settings} of its node once it runs`;
  fail('conflict', {
    what,
    why: `${consequence}, and the bot cannot take that away: ${reason}`,
    next: `restore it without start:yes, then read there what to type: {root}${GUEST_NOUN[type]} restore vmid:${vmid}`,
  });
}

export function damaged(backup: Backup): readonly Risk[] {
  if (isGood(backup)) return [];
  return [{ code: 'damaged-backup', says: 'The backup server found this backup DAMAGED: data may be missing.' }];
}

function networkRisks({ copy, network, start }: Chosen): readonly Risk[] {
  if (!network) return [];
  const andStarts = start ? ' and starts' : '';
  let says = `It is connected to the network${andStarts}: what runs in it may send mail or change data elsewhere a second time.`;
  if (copy.type === 'qemu') says += ' Inside, it may have the address of the original.';
  return [{ code: 'network', says }];
}
