import { z } from 'zod';
import { toMs } from '../basics/time-units.ts';
import { Failed } from '../failure.ts';
import { canonicalIp, networkHolds, parseIpAddress, parseIpInNetwork } from '../network/ip-addresses.ts';
import type { NodeReader } from '../node-program/nodes.ts';
import { AGENT_SKIPPED } from '../pve/guest-agent.ts';
import { asOptional } from '../waiting/bystanders.ts';
import { within } from '../waiting/within.ts';
import type { ClusterReader, Guest, GuestDetail } from './cluster.ts';
import { reachableAddresses } from './networks.ts';

/** Loopback, link-local, "this network", multicast and above: the first two are where a machine keeps its own secrets. */
export const NO_MACHINES = ['127.0.0.0/8', '169.254.0.0/16', '0.0.0.0/8', '224.0.0.0/3'];

export function isInNetworks(address: string, networks: readonly string[]): boolean {
  const ip = parseIpAddress(address);
  return networks.map(parseIpInNetwork).some((network) => ip && network && networkHolds(network, ip));
}

/** The addresses, or the reason why there are none. */
type Reported = { readonly value: readonly string[] } | { readonly failed: string };

const factsSchema = z.object({ addresses: z.array(z.ipv4()) });

/**
 * Asks the guest agent for the IPv4 addresses on a VM's own cards, which leaves out Docker's bridges. It goes through
 * the node's program, since on Proxmox VE 8 a token that may ask the agent is root in every VM.
 */
export async function readAgentAddresses(
  { node, vmid }: Guest,
  nodes: Pick<NodeReader, 'systemFacts'>,
): Promise<Reported> {
  const answer = await asOptional(() => nodes.systemFacts(node, { vmaddresses: { vmid } })).then(
    (answers) => answers['vmaddresses'],
    (error: unknown) => {
      if (!(error instanceof Failed)) throw error;
      return { state: 'failed' as const, why: error.why };
    },
  );
  if (answer?.state !== 'ok') return { failed: answer?.why ?? `${node} gave no answer` };
  const facts = factsSchema.safeParse(answer.facts);
  if (!facts.success) return { failed: `the answer of ${node} has an unknown form` };
  return { value: facts.data.addresses.filter((address) => !isInNetworks(address, NO_MACHINES)) };
}

/** A guest agent that is dead holds one of the three API workers of its node for some seconds. */
export const AGENTS_AT_ONCE = 2;

/** A card waits this many seconds for a guest agent. */
const AGENT_PATIENCE = 2;
/** Over SSH, the node program has to start first. */
const AGENT_PATIENCE_OVER_SSH = 3;

const MAY_NOT_ASK_AGENT =
  'the bot may not ask its guest agent. That needs VM.GuestAgent.Audit on Proxmox VE 9, or the node account';

export type AgentAddresses = Reported & { readonly agent?: 'frozen' | 'skipped' };

export interface AgentWays {
  readonly reader: Pick<ClusterReader, 'vmInterfaces'>;
  readonly nodes?: Pick<NodeReader, 'has' | 'systemFacts'> | undefined;
}

/**
 * Finds the addresses of a running VM for a card. The token comes first, since it is quicker and also learns those of
 * IPv6. The node's program asks where the token may not, and around a freeze.
 */
export async function askAgentForAddresses(vm: GuestDetail, { reader, nodes }: AgentWays): Promise<AgentAddresses> {
  if (!vm.hasAgent) return { failed: 'QEMU Guest Agent is off in its options' };
  const askByToken = async (): Promise<AgentAddresses | 'not allowed'> => {
    try {
      const interfaces = await reader.vmInterfaces(vm);
      if (interfaces === 'frozen') return { failed: 'its file systems are frozen', agent: 'frozen' };
      if (interfaces === 'forbidden') return { failed: 'its guest agent does not allow network-get-interfaces' };
      const macs = vm.networks.flatMap(({ mac }) => mac?.toLowerCase() ?? []);
      // Docker's bridges and tunnels have other MAC addresses than the cards that Proxmox gave the VM.
      const cards = interfaces.filter(({ mac = '' }) => macs.includes(mac.toLowerCase()));
      const written = cards.flatMap((card) => reachableAddresses([card], card.name));
      return { value: [...new Set(written.flatMap((cidr) => canonicalIp(cidr) ?? []))] };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      if (error.failure.status === AGENT_SKIPPED) return { failed: error.why, agent: 'skipped' };
      if (error.failure.kind !== 'no-privilege') return { failed: error.why };
      return 'not allowed';
    }
  };
  const answer: AgentAddresses | 'not allowed' =
    (await within(toMs(AGENT_PATIENCE), askByToken())) ?? lateAgent(AGENT_PATIENCE);
  if (answer !== 'not allowed' && answer.agent !== 'skipped') return answer;
  if (!nodes?.has(vm.node)) return answer === 'not allowed' ? { failed: MAY_NOT_ASK_AGENT } : answer;
  const overSsh =
    (await within(toMs(AGENT_PATIENCE_OVER_SSH), readAgentAddresses(vm, nodes))) ?? lateAgent(AGENT_PATIENCE_OVER_SSH);
  return answer === 'not allowed' || 'value' in overSsh ? overSsh : answer;
}

const lateAgent = (seconds: number) => ({ failed: `its guest agent gave no answer within ${seconds} s` });
