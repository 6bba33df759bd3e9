import type { ArchivedGuest } from '../../../src/core/backups.ts';
import type { Backup, Guest, GuestDetail, Storage } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { type Guard, MARKER, type Risk } from '../../../src/core/plan.ts';
import { guestLabel, startStep } from '../../../src/core/pve/operations.ts';
import { replaceStep, restoreStep } from '../../../src/core/pve/restore-operations.ts';
import { diskContent } from '../../../src/core/pve/volumes.ts';
import { begun } from '../../../src/core/slices.ts';
import { count, dayNear } from '../../../src/core/text/format.ts';
import { freeHostname, type TakenAddresses, takenAddresses } from '../../ct/parts/create-names.ts';
import { bareIp } from '../address.ts';
import { guestTarget } from '../cards.ts';
import { knownNode, notReserved, online, reachable } from '../checks.ts';
import { lookAheadAt } from '../fit/made.ts';
import { haServiceOf } from '../risks.ts';
import { mustBeIts, readArchive } from './archive.ts';
import { damaged, type Wanted } from './beside.ts';
import { diskText, ownDisks } from './copy.ts';
import type { InPlaceIntent, Restored, RestoreIntent } from './intent.ts';
import { droppedLines, emptyDisks, newerLines, shownLines } from './left-out.ts';
import { copiesIntent, keepOldCopies, stoppedJobs } from './old-copies.ts';
import { nodeWithBackup, pickBackup } from './pick-backup.ts';
import { roomFor } from './room.ts';
import { readAheadForSafety, safetyBackup } from './safety-backup.ts';

/** The plans of a restore under the old number: over the guest that has it, or back where that is gone. */

type Context = PlanContext<RestoreIntent>;

interface Source {
  readonly node: string;
  readonly archived: ArchivedGuest;
  readonly backup: Backup;
  readonly storage: Storage;
  readonly guards: readonly Guard[];
  readonly risks: readonly Risk[];
  readonly params: Readonly<Record<string, string | number>>;
}

export function planReplace(guest: Guest, wanted: Wanted, context: Context): Promise<PlanBody<InPlaceIntent>> {
  const other = (['hostname', 'network'] as const).find((name) => wanted[name] !== undefined);
  const what = `${guestLabel(guest)} was not restored`;
  if (other)
    fail('bad-input', {
      what,
      why: `${other}: is for a copy, and replace:yes keeps name and network as the backup has them`,
      next: `leave ${other}: out`,
    });
  return wanted.gone ? planBack(guest, wanted, context, what) : planOver(guest, wanted, context, what);
}

async function planOver(
  guest: Guest,
  wanted: Wanted,
  context: Context,
  what: string,
): Promise<PlanBody<InPlaceIntent>> {
  const { reader } = context;
  if (wanted.node !== undefined && wanted.node !== guest.node)
    fail('bad-input', { what, why: `It is on ${guest.node}`, next: 'leave node: out, and move it afterwards' });
  await reachable(guest, context, what);
  const present = reader.guestDetail(guest);
  const chosen = begun(chooseSource(guest, guest.node, present, wanted, context, what));
  readAheadForSafety(guest, context);
  // For the list of losses and for the checks, while the backup is being found.
  void Promise.allSettled([reader.snapshots(guest), context.everything.disksOf(guest)]);
  const detail = await present;
  const guards = await mayBeReplaced(detail, context, what);
  const source = await chosen;
  const safety = await safetyBackup(detail, source.backup.storage, context, what);
  const identity = detail.mac ?? '';
  const { archived, backup } = source;
  const newer = shownLines(newerLines(detail, archived.setup));
  // Without disks here nothing is backed up first, and the copies may be all there is.
  const copies = safety.storage
    ? { ...(await stoppedJobs(guest, context)), steps: [] }
    : await keepOldCopies(guest, { node: guest.node, storage: source.storage }, context);
  const at = dayNear(backup.at * 1000, context.clock.now(), context.zone);
  return {
    refusal: what,
    target: guestTarget(guest, { identity, protected: detail.protection }),
    title: `Replace ${guestLabel(guest)} on ${guest.node} with its backup of ${at}`,
    intent: {
      ...intentOf(guest, source, wanted),
      replaces: true,
      safety: safety.storage ?? null,
      ...(newer.length > 0 ? { newerLines: newer } : {}),
      ...copiesIntent(copies),
    },
    guards: [...source.guards, ...guards, ...safety.guards],
    observations: [{ label: 'Backup', value: `${at}, on ${backup.storage}` }],
    risks: [...(await lostWith(detail, at, copies.jobs.length > 0, context)), ...source.risks],
    steps: [
      ...copies.steps,
      ...safety.steps,
      replaceStep(guest, backup.volid, identity, source.params),
      ...(wanted.start ? [startStep(guest)] : []),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`, `backup/${reader.name}/${guest.node}`],
  };
}

/** Nothing has the number now, so nothing is destroyed: as after a replacement that failed. */
async function planBack(
  guest: Guest,
  wanted: Wanted,
  context: Context,
  what: string,
): Promise<PlanBody<InPlaceIntent>> {
  const { asker, clock, everything, reader, zone } = context;
  const { vmid, type } = guest;
  const isFree = begun(everything.vmidFree(vmid));
  const node = wanted.node ?? (await nodeWithBackup(guest, await reader.nodes(), context));
  const source = await chooseSource(guest, node, undefined, wanted, context, what);
  const { archived, backup } = source;
  const name = archived.name ?? guest.name;
  if (!(await isFree))
    fail('conflict', { what, why: `The number ${vmid} is taken`, next: 'leave replace: out to restore it as a copy' });
  notReserved(context, `vmid/${reader.name}/${vmid}`, `the number ${vmid}`, what, 'leave replace: out');
  await freeHostname(name.toLowerCase(), context, what);
  const copy = { node: source.node, type, vmid, name };
  const copies = await keepOldCopies(guest, { node: copy.node, storage: source.storage }, context);
  const at = dayNear(backup.at * 1000, clock.now(), zone);
  const description = `Restored from its backup of ${at} for ${asker.id} by Bascule\n${MARKER}`;
  const service = (await everything.haServices()).find(({ sid }) => sid === `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`);
  return {
    refusal: what,
    target: guestTarget(guest, { identity: archived.mac ?? '' }),
    title: `Restore ${guestLabel(guest)} on ${copy.node}, with its old number`,
    intent: { ...intentOf({ ...guest, node: copy.node }, source, wanted), back: true, ...copiesIntent(copies) },
    guards: [...source.guards, { code: `vmid-free:${vmid}`, says: `the number ${vmid} is free` }],
    observations: [{ label: 'Backup', value: `${at}, on ${backup.storage}` }],
    risks: [
      ...source.risks,
      ...(service && service.requested !== 'stopped'
        ? [{ code: 'ha-managed', says: 'It is still under HA, which starts it as soon as it is there.' }]
        : []),
    ],
    steps: [
      ...copies.steps,
      restoreStep(copy, backup.volid, { ...source.params, description, start: 0 }),
      ...(wanted.start ? [startStep(copy, { undo: true })] : []),
    ],
    reserves: [`vmid/${reader.name}/${vmid}`, `hostname/${reader.name}/${name.toLowerCase()}`],
    locks: [`guest/${reader.name}/${vmid}`],
  };
}

function intentOf(guest: Guest, { archived, backup }: Source, { start = false }: Wanted): Restored {
  const { node, vmid, name } = guest;
  const [rawLines, empty] = [shownLines(droppedLines(archived.setup)), emptyDisks(archived)];
  return {
    ...{ guest: guestLabel(guest), node, vmid, name, backup: backup.volid, at: backup.at, start },
    ...(rawLines.length > 0 ? { rawLines } : {}),
    ...(empty.length > 0 ? { empty } : {}),
  };
}

/** The backup, found to be of this guest and to fit; addresses come back as they were. */
async function chooseSource(
  guest: Guest,
  on: string,
  present: Promise<GuestDetail> | undefined,
  wanted: Wanted,
  context: Context,
  what: string,
): Promise<Source> {
  const { everything, reader } = context;
  const nodes = await reader.nodes();
  const node = knownNode(nodes, on, what);
  const up = online(node, nodes, what);
  // Only the backup of a container names addresses.
  const taken = guest.type === 'lxc' ? begun(takenAddresses(context)) : undefined;
  lookAheadAt(node.name, everything);
  const backup = await pickBackup(guest, node.name, wanted.from, what, context);
  const archived = await readArchive(guest, backup, node.name, what, context);
  const detail = await present;
  const isBare = detail !== undefined && detail.volumes.length === 0;
  if (!isBare) mustBeIts(guest, detail, archived, backup, what);
  if (taken) freeAddresses(guest, archived, await taken, what);
  const storages = await everything.storages(node.name);
  const usual = [...archived.disks, ...(detail?.volumes ?? [])].map(({ storage }) => storage);
  const room = roomFor(
    { type: guest.type, node: node.name, storage: wanted.storage, usual: usual.concat(context.defaults.ct.storage) },
    storages,
    backup,
    archived,
    detail,
    what,
  );
  return {
    node: node.name,
    archived,
    backup,
    storage: room.storage,
    guards: [up, ...room.guards],
    risks: [...room.risks, ...damaged(backup)],
    params: paramsOf(guest, archived, room.storage.id, wanted.storage === undefined ? storages : []),
  };
}

/** Each disk on its own storage where that is still there. A VM finds them by itself, and takes no disks beside a backup. */
function paramsOf(
  { type }: Guest,
  archived: ArchivedGuest,
  storage: string,
  storages: readonly Storage[],
): Source['params'] {
  const isThere = (id: string | undefined) =>
    storages.some((one) => one.id === id && one.active && one.content.includes(diskContent(type)));
  const all = ownDisks(archived);
  if (type === 'qemu') return all.every((disk) => isThere(disk.storage)) ? {} : { storage };
  return {
    storage,
    ...Object.fromEntries(
      all.map((disk) => [disk.key, diskText(disk, isThere(disk.storage) ? disk.storage! : storage)]),
    ),
  };
}

/** Since that backup somebody else may have got its address. */
function freeAddresses(guest: Guest, { cards }: ArchivedGuest, { byIp }: TakenAddresses, what: string): void {
  const wanted = cards.flatMap(({ ip }) => bareIp(ip) ?? []);
  const taken = wanted.find((ip) => byIp.has(ip) && byIp.get(ip)!.vmid !== guest.vmid);
  if (taken === undefined) return;
  fail('conflict', {
    what,
    why: `It had the address ${taken} then, which another guest has now`,
    next: 'restore a copy instead: leave replace: out',
  });
}

/** Stopped and unprotected, and HA does not start it meanwhile. */
async function mayBeReplaced(detail: GuestDetail, context: PlanContext, what: string): Promise<readonly Guard[]> {
  const { node, type, vmid, status } = detail;
  const [noun, tool] = type === 'lxc' ? ['ct', 'pct'] : ['vm', 'qm'];
  if (status !== 'stopped')
    fail('conflict', { what, why: `It is ${status}`, next: `shut it down first: {root}${noun} shutdown ${vmid}` });
  if (detail.protection)
    fail('conflict', {
      what,
      why: 'Its protection is on',
      next: `if you are sure, on ${node}: ${tool} set ${vmid} --protection 0`,
    });
  const service = await haServiceOf(context, detail);
  if (service && (service.requested ?? 'started') === 'started')
    fail('conflict', {
      what,
      why: 'HA wants it to run, and could start it half restored',
      next: `first: {root}ha set vmid:${vmid} state:stopped`,
    });
  return [
    { code: 'guest:stopped', says: 'it is stopped' },
    { code: 'unprotected', says: 'its protection is off' },
  ];
}

async function lostWith(
  detail: GuestDetail,
  at: string,
  isStopped: boolean,
  { reader }: PlanContext,
): Promise<readonly Risk[]> {
  const [snapshots, jobs] = await Promise.all([reader.snapshots(detail), reader.replicationJobs()]);
  const targets = jobs.filter((job) => job.guest === detail.vmid && !job.disabled).map(({ target }) => target);
  const { length } = snapshots.all;
  return [
    {
      code: 'replaces-guest',
      says: `Proxmox deletes its disks${length > 0 ? ` and ${count(length, 'snapshot')}` : ''} first. What it wrote since ${at} is then only in the new backup.`,
    },
    ...(targets.length > 0 && !isStopped
      ? [{ code: 'replicated', says: `Its replica on ${targets.join(' and ')} is deleted and copied anew.` }]
      : []),
  ];
}
