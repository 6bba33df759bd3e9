import { z } from 'zod';
import type { Guest } from '../../../src/core/cluster.ts';
import type { NodeReader } from '../../../src/core/nodes.ts';
import { type Attempt, attempt } from '../../cluster/reading/attempt.ts';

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
  return facts.success ? { value: facts.data.addresses } : { failed: `the answer of ${node} has an unknown form` };
}
