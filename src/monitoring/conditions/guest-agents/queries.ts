import { HOUR, MINUTE } from '../../../core/basics/time-units.ts';
import { nodeQuestionEndpoint } from '../../systems/readings.ts';
import type { SystemContext, SystemQuery } from '../../systems/system.ts';
import { type GuestAgent, type GuestAgents, questionFor, SILENCE_ALLOWED, shouldAnswer } from './memory.ts';

/** Decides which guest agents are asked. One question shows both that a VM responds and how full its disks are. */

const CHECK_EVERY = 5 * MINUTE;
const NEW_VMS_PER_POLL = 6;
/** The node program takes no more. */
const VMS_PER_NODE_CALL = 8;

type Vm = GuestAgent & { readonly vmid: number };

export const agentEndpoint = (node: string, vmid: number, question: string) =>
  `/nodes/${node}/qemu/${vmid}/agent/${question}`;

export function guestAgentQueries(agents: GuestAgents, context: SystemContext): SystemQuery[] {
  const { at, world } = context;
  const { systems: every, health } = world.limits.pace;
  const running = Object.values(world.guests).filter((vm) => shouldAnswer(vm, world));
  const isRefused = ({ tokenRefusedAt = -Infinity }: Vm) => Math.abs(at - tokenRefusedAt) < 24 * health;
  return [...Map.groupBy(running, ({ node }) => node)].flatMap(([node, guests]) => {
    const vms = guests.map(({ vmid }) => ({ ...agents[vmid], vmid }));
    const byToken = vms.filter((vm) => !isRefused(vm));
    // A dead agent holds one of the three API workers of its node for 3 s, so one is asked at a time.
    const queue = `agents of ${node}`;
    const ofApi = dueVms(byToken, context).map(({ vmid }) => ({
      endpoint: agentEndpoint(node, vmid, questionFor(vmid, context)),
      every,
      queue,
    }));
    const byNode = vms.filter((vm) => isRefused(vm) && questionFor(vm.vmid, context) !== 'info');
    return world.limits.withAgent.includes(node) ? [...ofApi, ...nodeQueries(node, byNode, context)] : ofApi;
  });
}

function nodeQueries(node: string, vms: readonly Vm[], context: SystemContext): SystemQuery[] {
  const due = dueVms(vms, context).slice(0, VMS_PER_NODE_CALL);
  // The node program also calls an agent silent that is switched off in the options.
  const configs = vms
    .filter(hasFallenSilent)
    .map(({ vmid }) => ({ endpoint: `/nodes/${node}/qemu/${vmid}/config`, every: CHECK_EVERY }));
  if (due.length === 0) return configs;
  const endpoint = nodeQuestionEndpoint(node, 'filesystems');
  const [every, isEarly] = [context.world.limits.pace.systems, due.every(({ last }) => last)];
  return [...configs, { endpoint, every, isEarly, fields: { vmids: due.map(({ vmid }) => vmid) } }];
}

const hasFallenSilent = ({ answeredAt, silentSince }: Vm) => answeredAt !== undefined && silentSince !== undefined;
const askedAt = ({ last }: Vm) => last?.at ?? 0;
const byLongestWait = (a: Vm, b: Vm) => askedAt(a) - askedAt(b);

/** What decides about an alert is always due. Beyond that, the silent agents of a node take turns, one a minute. */
function dueVms(vms: readonly Vm[], { at, world }: SystemContext): Vm[] {
  const ageOf = (vm: Vm) => Math.abs(at - askedAt(vm));
  const due = vms.filter((vm) => ageOf(vm) >= pauseOf(vm, world.limits.pace.health)).sort(byLongestWait);
  const isDecisive = (vm: Vm) => !vm.isUnresponsive && at - (vm.silentSince ?? 0) >= SILENCE_ALLOWED;
  const known = due.filter(({ answeredAt }) => answeredAt !== undefined);
  const turns = vms.some((vm) => hasFallenSilent(vm) && ageOf(vm) < MINUTE) ? 0 : 1;
  return [
    ...known.filter(isDecisive),
    ...known.filter((vm) => !isDecisive(vm)).slice(0, turns),
    ...due.filter(({ answeredAt }) => answeredAt === undefined).slice(0, NEW_VMS_PER_POLL),
  ].sort(byLongestWait);
}

function pauseOf(vm: Vm, health: number): number {
  const silentFor = askedAt(vm) - (vm.silentSince ?? 0);
  if (vm.answeredAt !== undefined) return Math.min(silentFor < HOUR ? MINUTE : CHECK_EVERY, health);
  if (vm.last?.state === 'refused') return 24 * health;
  // An agent that has never answered may be about to start.
  return Math.min(Math.max(3 * silentFor, CHECK_EVERY), 4 * health);
}
