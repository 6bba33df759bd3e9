import type { GuestName } from '../../../core/alerts/news.ts';
import { estimateDataLoss, estimateLossByRestore } from '../ha/data-loss.ts';
import {
  guestOfSid,
  type HaContext,
  isIgnoredService,
  isRequestedToRun,
  type NodeOutageMemory,
  sidOfVmid,
} from '../ha/memory.ts';
import { lossOnSharedDisks } from '../ha/shared-guests.ts';

/** Returns the running guests of a node, and then its services that should run. A guest may be among both. */
function guestsExpectedOn({ memory, world }: HaContext, nodeName: string): GuestName[] {
  const guests: GuestName[] = [];
  for (const { vmid, node, status, lastStatus = status, type, name } of Object.values(world.guests)) {
    // A node may have stopped reporting its guests long before it failed.
    if (node !== nodeName || lastStatus !== 'running') continue;
    const sid = type === 'qemu' ? `vm:${vmid}` : `ct:${vmid}`;
    guests.push({ vmid, type, name, sid: memory.services[sid] ? sid : undefined });
  }
  for (const [sid, service] of Object.entries(memory.services)) {
    if (service.node === nodeName && isRequestedToRun(service)) guests.push(guestOfSid(sid, world));
  }
  return guests;
}

/** When monitoring starts, the node may be gone before its guests or their names are read. So they are added later. */
export function collectGuestsOfOutage(context: HaContext, name: string, outage: NodeOutageMemory): void {
  const { memory, world } = context;
  const byVmid = new Map([...outage.guests, ...guestsExpectedOn(context, name)].map((guest) => [guest.vmid, guest]));
  outage.guests = [...byVmid.values()].sort((a, b) => a.vmid - b.vmid);
  if (memory.currentAt !== undefined && Object.keys(world.guests).length > 0) delete outage.early;
}

/** Returns the guests of the node that HA does not start elsewhere. */
export function guestsLeftDown(context: HaContext, name: string, { guests }: NodeOutageMemory): GuestName[] {
  return guests.filter((guest) => !isManagedByHa(context, guest) && context.world.guests[guest.vmid]?.node === name);
}

function isManagedByHa({ memory, world }: HaContext, { vmid, sid }: GuestName): boolean {
  const service = memory.services[sid ?? ''] ?? memory.services[sidOfVmid(memory, vmid)];
  return service ? !isIgnoredService(service) : world.guests[vmid]?.hastate !== undefined;
}

/**
 * Returns the guests that HA has yet to start on a node that is back from a crash. HA calls them `started` while it waits
 * for the node's old locks to run out, and the list of guests may still be that from before the crash.
 */
export function guestsAwaitingHa({ memory, world }: HaContext, name: string, outage: NodeOutageMemory): GuestName[] {
  if (outage.kind !== 'node-lost' || memory.disarm) return [];
  return Object.values(world.guests).filter(({ vmid, node, hastate, status }) => {
    const service = memory.services[sidOfVmid(memory, vmid)] ?? { node, crm: hastate, request: hastate };
    const isDown = status === 'stopped' || memory.nodes[name]?.open?.lacksLock;
    return service.node === name && service.crm === 'started' && isRequestedToRun(service) && isDown;
  });
}

/** Returns the guests that a person has brought to another node, where they have not run. The node's return starts none. */
export const guestsNeverStarted = ({ world }: HaContext, { recovered = [] }: NodeOutageMemory): GuestName[] =>
  recovered.filter(({ to, upAt, vmid }) => {
    const { node, status } = world.guests[vmid] ?? {};
    return upAt === undefined && node === to && status === 'stopped';
  });

/** Finds a restore of the guest during this outage. Only that of the bot has the time of its backup. */
function findRestore({ world }: HaContext, name: string, outage: NodeOutageMemory, vmid: number) {
  const held = world.held?.[vmid];
  // The record may be that of an earlier outage.
  const backupAt = held?.node === name && (held.releasedAt ?? 0) >= outage.startedAt ? held.backupAt : undefined;
  return backupAt !== undefined || outage.restored?.includes(vmid) ? { backupAt } : undefined;
}

/**
 * Returns the guests that may turn up on another node by a person's doing. One whose config root has set aside is not
 * listed, and so drops out of `stillDown`. Only its restore shows that the next guest with its number is the same one.
 */
export function guestsAwaitedElsewhere(context: HaContext, name: string, outage: NodeOutageMemory): GuestName[] {
  const known = [...outage.stillDown, ...(outage.recovered ?? [])].map(({ vmid }) => vmid);
  const restored = outage.guests.filter(
    (guest) =>
      findRestore(context, name, outage, guest.vmid) && !known.includes(guest.vmid) && !isManagedByHa(context, guest),
  );
  return [...outage.stillDown, ...restored];
}

/**
 * Notes the guests that a person started elsewhere, since HA did not. Their replication is reversed, and would delete on
 * this node what the replica lacked (PVE 9.2).
 */
export function noteGuestsRecoveredByHand(context: HaContext, name: string, outage: NodeOutageMemory): void {
  const { memory, world, at } = context;
  const aliveAt = memory.nodes[name]?.alive ?? outage.startedAt;
  const awaited = guestsAwaitedElsewhere(context, name, outage);
  const known = [...awaited, ...(outage.recovered ?? [])].map(({ vmid }) => vmid);
  const foundLate = (outage.takenAway ?? [])
    .filter((vmid) => !known.includes(vmid))
    .map((vmid) => ({ vmid, type: world.guests[vmid]?.type, name: world.guests[vmid]?.name }));
  for (const guest of [...awaited, ...foundLate]) {
    const to = world.guests[guest.vmid]?.node;
    if (to === undefined || to === name) continue;
    const byReplica = estimateDataLoss(memory, guest.vmid, name, to, aliveAt);
    const recovered = { ...guest, to, dataLoss: lossOnSharedDisks(memory, guest.vmid, to, byReplica) };
    outage.recovered = [...(outage.recovered ?? []).filter(({ vmid }) => vmid !== guest.vmid), recovered];
    for (const [id, job] of Object.entries(memory.jobs)) {
      const isBetweenBothNodes = job.guest === guest.vmid && (job.target === to || job.target === name);
      const isKnown = outage.rescue.some((rescue) => rescue.job === id);
      if (isBetweenBothNodes && !isKnown) outage.rescue.push({ job: id, returns: name });
    }
  }
  for (const guest of outage.recovered ?? []) {
    const { node, status } = world.guests[guest.vmid] ?? {};
    const start = outage.starts?.[guest.vmid];
    const restore = findRestore(context, name, outage, guest.vmid);
    if (restore && guest.dataLoss.backupAt === undefined) {
      guest.isRestored = true;
      guest.dataLoss = estimateLossByRestore(memory, name, aliveAt, restore.backupAt);
    }
    // Its restore may show before the list of guests has it on that node.
    if (restore && guest.upAt === undefined && node !== undefined && node !== name) guest.to = node;
    // When the node returns, a moved guest may be listed as running by what that node reported before its outage.
    if (start?.node === guest.to) guest.upAt = start.upAt;
    else if (node === guest.to && status === 'running' && !memory.nodes[name]?.online) guest.upAt ??= at;
    const isUndone = node === name || (node === undefined && restore !== undefined);
    if (!isUndone || guest.upAt !== undefined) continue;
    // The guest did not start there: it was given back, or its restore has failed and left the number free.
    outage.recovered = outage.recovered?.filter((other) => other !== guest);
    outage.rescue = outage.rescue.filter(({ job }) => !job.startsWith(`${guest.vmid}-`));
  }
}
