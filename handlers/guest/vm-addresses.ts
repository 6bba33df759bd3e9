import { z } from 'zod';
import { toMs } from '../../src/core/basics/time-units.ts';
import type { Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { reachableAddresses } from '../../src/core/cluster/networks.ts';
import type { ReadContext } from '../../src/core/commands/command.ts';
import { Failed } from '../../src/core/failure.ts';
import { canonicalIp, networkHolds, parseIpAddress, parseIpInNetwork } from '../../src/core/network/ip-addresses.ts';
import type { NodeReader } from '../../src/core/node-program/nodes.ts';
import { within } from '../../src/core/waiting/within.ts';
import { type Attempt, attempt } from '../cluster/reading/attempt.ts';

/** Loopback, link-local, "this network", multicast and above: the first two are where a machine keeps its own secrets. */
export const NO_MACHINES = ['127.0.0.0/8', '169.254.0.0/16', '0.0.0.0/8', '224.0.0.0/3'];

export function isInNetworks(address: string, networks: readonly string[]): boolean {
  const ip = parseIpAddress(address);
  return networks.map(parseIpInNetwork).some((network) => ip && network && networkHolds(network, ip));
}

const factsSchema = z.object({ addresses: z.array(z.ipv4()) });

/**
 * Asks the guest agent for the IPv4 addresses on a VM's own cards, which leaves out Docker's bridges. It goes through
 * the node's program, since on Proxmox VE 8 a token that may ask the agent is root in every VM.
 */
export async function readAgentAddresses(
  { node, vmid }: Guest,
  nodes: NodeReader,
): Promise<Attempt<readonly string[]>> {
  const answers = await attempt(() => nodes.systemFacts(node, { vmaddresses: { vmid } }));
  if ('failed' in answers) return answers;
  const answer = answers.value['vmaddresses'];
  if (answer?.state !== 'ok') return { failed: answer?.why ?? `${node} gave no answer` };
  const facts = factsSchema.safeParse(answer.facts);
  if (!facts.success) return { failed: `the answer of ${node} has an unknown form` };
  return { value: facts.data.addresses.filter((address) => !isInNetworks(address, NO_MACHINES)) };
}

/** A card waits this many seconds for a guest agent. */
const AGENT_PATIENCE = 2;
/** Over SSH, the node program has to start first. */
const AGENT_PATIENCE_OVER_SSH = 3;

const MAY_NOT_ASK_AGENT =
  'the bot may not ask its guest agent. That needs VM.GuestAgent.Audit on Proxmox VE 9, or SSH to the node';

/** Finds the addresses of a running VM for a card: with the token if that may ask, and else through the node's program. */
export async function askGuestAgent(
  vm: GuestDetail,
  { reader, nodes }: Pick<ReadContext, 'reader' | 'nodes'>,
): Promise<Attempt<readonly string[]>> {
  if (!vm.hasAgent) return { failed: 'QEMU Guest Agent is off in its options' };
  const askByToken = async (): Promise<Attempt<readonly string[]> | 'not allowed'> => {
    try {
      const macs = vm.networks.flatMap(({ mac }) => mac?.toLowerCase() ?? []);
      // Docker's bridges and tunnels have other MAC addresses than the cards that Proxmox gave the VM.
      const cards = (await reader.vmInterfaces(vm)).filter(({ mac = '' }) => macs.includes(mac.toLowerCase()));
      const written = cards.flatMap((card) => reachableAddresses([card], card.name));
      return { value: [...new Set(written.flatMap((cidr) => canonicalIp(cidr) ?? []))] };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      if (error.failure.kind !== 'no-privilege') return { failed: error.why };
      return 'not allowed';
    }
  };
  const answer = (await within(toMs(AGENT_PATIENCE), askByToken())) ?? lateAgent(AGENT_PATIENCE);
  if (answer !== 'not allowed') return answer;
  if (!nodes.has(vm.node)) return { failed: MAY_NOT_ASK_AGENT };
  const overSsh = await within(toMs(AGENT_PATIENCE_OVER_SSH), readAgentAddresses(vm, nodes));
  return overSsh ?? lateAgent(AGENT_PATIENCE_OVER_SSH);
}

const lateAgent = (seconds: number) => ({ failed: `its guest agent gave no answer within ${seconds} s` });
