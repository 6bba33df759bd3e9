import type { Device, Node } from '../../../src/core/cluster.ts';
import { size } from '../../../src/core/text/format.ts';
import type { Arrival } from './arrival.ts';
import { doubt, FINE, obstacle, type Verdict } from './verdict.ts';

/** These checks cover devices, cores and memory (qemu-server 9.2 and pve-container 6.1, source). */

/** These two are settings of the processor, and not devices of one node. */
export const isEncryption = ({ key }: Device): boolean => key === 'amd-sev' || key === 'intel-tdx';

export const isOfItsNode = ({ key }: Device, from: string): Verdict =>
  obstacle(`device:${key}`, `${key} is hardware of ${from}`, `take ${key} out of its hardware in Proxmox`);

/** A card that is passed through is not the same card elsewhere. Of other devices nobody can tell who has them. */
export function byDevices({ type, setup, from, mappedOn }: Arrival, node: string): readonly Verdict[] {
  if (from === undefined) return [];
  const devices = (setup.devices ?? []).filter((device) => !isEncryption(device));
  return devices.map((device) => {
    const { key, mapping } = device;
    if (mapping === undefined && type === 'qemu' && key.startsWith('hostpci')) return isOfItsNode(device, from);
    if (mapping === undefined)
      return doubt('devices', `It uses ${key} of ${from}. If ${node} has no such device, it does not start there.`);
    const isMapped = mappedOn?.(key, node);
    if (isMapped) return FINE;
    if (isMapped === undefined)
      return doubt('devices', `It uses the mapped device ${mapping}. If ${node} lacks it, it does not start there.`);
    const next = `map ${mapping} on ${node} in Proxmox: Datacenter → Resource Mappings`;
    return obstacle(
      `device:${key}`,
      `${node} lacks the mapped device ${mapping}, which the guest's ${key} needs`,
      next,
    );
  });
}

/** A container just gets fewer cores, so only a VM can be refused. */
export function byCores({ type, processors = 0 }: Arrival, { name, cores }: Node): Verdict {
  if (type === 'lxc' || !cores || processors <= cores) return FINE;
  const why = `It has ${processors} cores, and ${name} has only ${cores}: Proxmox does not start it there`;
  return obstacle('cores', why, 'give it fewer cores first');
}

export const freeMemory = ({ memoryTotal = 0, memoryUsed = 0 }: Node): number => Math.max(0, memoryTotal - memoryUsed);

export function byMemory({ type, memoryTotal = 0, memoryNow }: Arrival, node: Node): Verdict {
  const { name, memoryTotal: nodeMemory } = node;
  if (!nodeMemory) return FINE;
  if (type === 'qemu' && memoryTotal > nodeMemory)
    return obstacle('memory', `It needs ${size(memoryTotal)} of memory, and ${name} has only ${size(nodeMemory)}`);
  if (memoryNow === undefined) return FINE;
  const free = freeMemory(node);
  if (memoryNow > free) {
    const why = `It needs ${size(memoryNow)} of memory, and ${name} has ${size(free)} free`;
    return obstacle('memory', why, `free memory on ${name}`);
  }
  if (memoryTotal <= free) return FINE;
  return doubt('memory-tight', `${name} has ${size(free)} of memory free, and it may use up to ${size(memoryTotal)}.`);
}
