import { mebibytes, size } from '../../../../core/text/format.ts';
import { guestName } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import type { KillsMemory, Shortage } from './kills.ts';
import { containerOf } from './named.ts';

/** The alert of a container or node in which processes were killed. It blames only the memory that did run out. */

const MIB = 1024 ** 2;

export function killTroubles({ shortages }: KillsMemory, scene: Scene): Trouble[] {
  return Object.entries(shortages).map(([key, shortage]) => {
    const { vmid, since, lastAt } = shortage;
    return {
      key,
      since,
      seenAt: lastAt,
      after: 0,
      commands: ["journalctl -k --no-pager -g 'Killed process' -n 10"],
      ...(vmid === undefined ? ofNode(shortage) : ofContainer(vmid, shortage, scene)),
    };
  });
}

type Said = Omit<Trouble, 'key' | 'seenAt' | 'after'>;

const killed = ({ kills }: Shortage): string => `The kernel killed ${kills === 1 ? 'a process' : `${kills} processes`}`;

const shortNode = (node: string) => ({
  next: `move guests away from ${node}, or give them less memory.`,
  nodes: [node],
  cause: `memory/${node}`,
});

const FIND_SERVICE = 'find the service in the kernel’s log, and raise its own limit.';

function ofNode(shortage: Shortage): Said {
  const { node, of, hasHitVm } = shortage;
  const common = {
    kinds: { bad: 'host-trouble', ok: 'host-ok' },
    severity: hasHitVm ? 'error' : 'warning',
    subject: `memory of ${node}`,
    over: `No process on ${node} is killed any more`,
  } as const;
  if (of === 'service')
    return {
      ...common,
      title: `OUT OF MEMORY: a service on ${node}`,
      means: [`${killed(shortage)} of a service that reached a limit of its own.`],
      next: FIND_SERVICE,
      nodes: [node],
    };
  return {
    ...common,
    title: `OUT OF MEMORY: node ${node}${hasHitVm ? ', a VM was killed' : ''}`,
    means: [`${killed(shortage)} on the node, since its memory ran out.`],
    ...shortNode(node),
  };
}

function ofContainer(vmid: number, shortage: Shortage, { world }: Scene): Said {
  const { node, of, limit } = shortage;
  const guest = containerOf(vmid, world);
  const name = guestName(guest);
  const common = {
    kinds: { bad: 'guest-out-of-memory', ok: 'guest-service-ok' },
    severity: 'warning',
    guest,
    subject: `memory of ${name}`,
    over: `No process in ${name} is killed any more`,
  } as const;
  if (of === 'node')
    return {
      ...common,
      title: `OUT OF MEMORY: node ${node}, processes killed in ${name}`,
      means: [`${killed(shortage)} in the container. It was below its own limit: more memory for it would not help.`],
      ...shortNode(node),
    };
  const where = `The log of ${node} names what was killed.`;
  if (of === 'service' || limit === undefined)
    return {
      ...common,
      title: `OUT OF MEMORY: a service in ${name}`,
      means: [`${killed(shortage)} at a limit inside the container, such as that of systemd or Docker.`, where],
      next: FIND_SERVICE,
    };
  const twice = Math.ceil((2 * limit) / MIB);
  return {
    ...common,
    title: `OUT OF MEMORY: ${name}`,
    means: [`${killed(shortage)} in it, since it reached its limit of ${size(limit)}.`, where],
    next: 'give it more memory, or find what uses so much.',
    offers: [
      {
        label: `Raise memory of ${vmid} to ${mebibytes(twice)}`,
        style: 'primary',
        command: 'ct resize',
        options: { vmid: String(vmid), memory: String(twice) },
      },
    ],
  };
}
