import type { CardText } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { findHaService } from '../ha-and-tags.ts';
import { isMemoryEncryption } from '../placement/hardware.ts';
import { dangerVerdict, NO_OBJECTION, obstacleVerdict, type PlacementVerdict } from '../placement/verdict.ts';
import type { MigrationFacts } from './facts.ts';

/** These checks find what keeps a VM from moving, above all while it runs (qemu-server 9.2, source). */

/** Such a guest goes on running, and so keeps the settings that it has now. */
export const migratesLive = ({ type, status }: GuestDetail): boolean => type === 'qemu' && status !== 'stopped';

const shutDownFirst = ({ vmid }: GuestDetail): CardText =>
  cardText`shut it down first: ${commandText('vm shutdown', { vmid })}`;

/** Nothing tells which node has the device, and after a recovery it is the target. No token may use `--force`, nor does HA. */
function localDeviceObstacle(key: string, guest: GuestDetail, target: string, isManaged: boolean): PlacementVerdict {
  const { node, vmid } = guest;
  const lines = [`qm migrate ${vmid} ${target} --force 1`];
  if (migratesLive(guest)) lines.unshift(`qm shutdown ${vmid}`);
  const first = isManaged ? 'take the VM out of HA, and ' : '';
  return obstacleVerdict(
    `device:${key}`,
    `${key} is a passed-through device, so only root can move the VM, and only while it is off`,
    cardText`if ${target} has the device, ${first}type on ${node}: ${asCode(lines.join(' && '))} (this overwrites any lost changes on ${target}), then start the VM`,
  );
}

export function checkVmDevices(
  guest: GuestDetail,
  target: string,
  { objections, services }: MigrationFacts,
): readonly PlacementVerdict[] {
  const { type, devices = [] } = guest;
  if (type === 'lxc') return [];
  const localDevices = devices.filter((device) => device.mapping === undefined && !isMemoryEncryption(device));
  const localObstacles = localDevices.map(({ key }) =>
    localDeviceObstacle(key, guest, target, findHaService(guest, services) !== undefined),
  );
  if (!migratesLive(guest)) return localObstacles;
  // Only Proxmox knows the rare mapped device that can move with a running VM.
  const blocking = devices.map(({ key }) => key).filter((key) => !objections?.alive.includes(key));
  const liveObstacles = [...blocking, ...(objections?.notAlive ?? [])].map((key) =>
    obstacleVerdict(`device:${key}`, `With ${key} the VM cannot move while it runs`, shutDownFirst(guest)),
  );
  return [...localObstacles, ...liveObstacles];
}

/** With these CPU types a VM sees the processor as it is, and may crash on another one. */
const HOST_CPU_TYPES = new Set(['host', 'max']);

export const needsSameProcessor = (guest: GuestDetail): boolean =>
  migratesLive(guest) && HOST_CPU_TYPES.has(guest.cpuType ?? '');

export function checkProcessor(guest: GuestDetail, node: string, { processors }: MigrationFacts): PlacementVerdict {
  if (!needsSameProcessor(guest)) return NO_OBJECTION;
  const [here, there] = [processors.get(guest.node), processors.get(node)];
  const type = `The VM’s CPU type is "${guest.cpuType ?? 'host'}"`;
  if (here === undefined || there === undefined)
    return dangerVerdict(
      'processor-unknown',
      `${type}. If ${node} has another processor than ${guest.node}, the VM may crash.`,
    );
  if (here === there) return NO_OBJECTION;
  const why = `${type}, and ${node} has another processor (${there}, not ${here}), so the running VM may crash there`;
  if (!guest.next || HOST_CPU_TYPES.has(guest.next.cpuType ?? ''))
    return obstacleVerdict('processor', why, shutDownFirst(guest));
  return obstacleVerdict(
    'processor',
    why,
    cardText`restart it, so that its new CPU type counts: ${commandText('vm reboot', { vmid: guest.vmid })}`,
  );
}
