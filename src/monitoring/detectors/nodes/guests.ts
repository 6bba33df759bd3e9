import type { GuestName } from '../../../core/news.ts';
import { sidOf } from '../ha/failback.ts';
import { dataLossOf } from '../ha/failover.ts';
import type { NodeTrouble, Saying } from '../ha/memory.ts';

/** What becomes of the guests of a node that is away. */

/** Running guests of a node, and its services that should run, by vmid. */
function guestsOn(saying: Saying, name: string): GuestName[] {
  const { memory, world } = saying;
  const found = new Map<number, GuestName>();
  for (const { vmid, node, status, type, name: words } of Object.values(world.guests)) {
    if (node !== name || status !== 'running') continue;
    const sid = `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
    const managed = memory.services[sid] !== undefined;
    found.set(vmid, {
      vmid,
      ...(type ? { type } : {}),
      ...(words ? { name: words } : {}),
      ...(managed ? { sid } : {}),
    });
  }
  for (const [sid, { node, request }] of Object.entries(memory.services)) {
    if (node !== name || (request ?? 'started') !== 'started') continue;
    const vmid = Number(sid.slice(3));
    const words = world.guests[vmid]?.name;
    found.set(vmid, { vmid, type: sid.startsWith('vm') ? 'qemu' : 'lxc', ...(words ? { name: words } : {}), sid });
  }
  return [...found.values()].sort((a, b) => a.vmid - b.vmid);
}

/** At the first look of all the node may be gone before its guests are read, or their names. */
export function seeGuests(saying: Saying, name: string, trouble: NodeTrouble): void {
  const { memory, world } = saying;
  const found = new Map([...trouble.guests, ...guestsOn(saying, name)].map((guest) => [guest.vmid, guest]));
  trouble.guests = [...found.values()].sort((a, b) => a.vmid - b.vmid);
  if (memory.currentAt !== undefined && Object.keys(world.guests).length > 0) delete trouble.early;
}

/** Guests of the node that HA does not start elsewhere. */
export function stillDownOf({ memory, world }: Saying, name: string, { guests }: NodeTrouble): GuestName[] {
  return guests.filter(({ vmid, sid }) => {
    const managed = memory.services[sid ?? ''] || memory.services[`ct:${vmid}`] || memory.services[`vm:${vmid}`];
    const seen = world.guests[vmid];
    return !managed && seen?.hastate === undefined && seen?.node === name;
  });
}

/**
 * Guests that a person started elsewhere, since HA did not: their replication turns round, and would delete on this node
 * what the replica lacked (PVE 9.2).
 */
export function seeRecovered({ memory, world, at }: Saying, name: string, trouble: NodeTrouble): void {
  for (const guest of trouble.stillDown) {
    const to = world.guests[guest.vmid]?.node;
    if (to === undefined || to === name) continue;
    const alive = trouble.diedAt ?? memory.nodes[name]?.alive ?? trouble.startedAt;
    const recovered = { ...guest, to, dataLoss: dataLossOf(memory, guest.vmid, name, to, alive) };
    trouble.recovered = [...(trouble.recovered ?? []).filter(({ vmid }) => vmid !== guest.vmid), recovered];
    for (const [job, { guest: vmid, target }] of Object.entries(memory.jobs))
      if (vmid === guest.vmid && (target === to || target === name) && !trouble.rescue.some((one) => one.job === job))
        trouble.rescue.push({ job, returns: name });
  }
  for (const guest of trouble.recovered ?? []) {
    const { node, status } = world.guests[guest.vmid] ?? {};
    if (node === guest.to && status === 'running') guest.upAt ??= at;
    if (node !== name || guest.upAt !== undefined) continue;
    // It did not start there, and was given back.
    trouble.recovered = trouble.recovered?.filter((other) => other !== guest);
    trouble.rescue = trouble.rescue.filter(({ job }) => !job.startsWith(`${guest.vmid}-`));
  }
}

/** Whether HA is about to start a guest of the node from a replica, after which the node must stay off. */
export function isSoonOff({ memory }: Saying, name: string, { kind, up }: NodeTrouble): boolean {
  if (kind !== 'node-lost' || up !== undefined || memory.disarm) return false;
  return Object.values(memory.jobs).some(({ guest }) => {
    const service = memory.services[sidOf(memory, guest)];
    if (service?.node !== name || service.stalled || (service.request ?? 'started') !== 'started') return false;
    return !/^(freeze|error)$/.test(service.crm ?? '');
  });
}
