import { z } from 'zod';
import type { Guest } from '../../src/core/cluster.ts';
import { networkHolds, parseIpAddress, parseIpInNetwork } from '../../src/core/ip-addresses.ts';
import type { NodeReader } from '../../src/core/nodes.ts';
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
