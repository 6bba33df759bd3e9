import type { ClusterConnection } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import type { NodeReader } from '../node-program/nodes.ts';
import { AGENT_SKIPPED, type AgentState, readAgentsOfNode } from './guest-agent.ts';

export const agentEndpoint = (node: string, vmid: number, question: string) =>
  `/nodes/${node}/qemu/${vmid}/agent/${question}`;

export interface WaysToAgent {
  readonly observe: ClusterConnection['observe'];
  /** It is left out where the node's program must not ask. */
  readonly program: Pick<NodeReader, 'has' | 'systemFacts'> | undefined;
}

/** `refused`: the bot may not ask. `off`: the VM does not run. `unknown`: the question did not reach the VM. */
export type SignOfBoot = 'answers' | 'silent' | 'skipped' | 'refused' | 'off' | 'unknown';
export type BootResult = { readonly agent: SignOfBoot };

/** Proxmox's words for an agent that does not answer. Any other error says nothing about the agent. */
export const SILENT_AGENT = /guest agent is not running|'guest-[\w-]+' failed - got timeout/i;

/** The agent itself says this, of a command that its settings forbid. */
const BLOCKED_QUESTION = /guest-[\w-]+ has been disabled/;

/** Recorded on Proxmox VE 9.2. */
const VM_IS_OFF = /VM \d+ is not running/;

const SIGN_BY_STATE: Readonly<Record<AgentState, SignOfBoot>> = {
  ok: 'answers',
  forbidden: 'answers',
  frozen: 'answers',
  silent: 'silent',
  skipped: 'skipped',
  refused: 'refused',
  none: 'refused',
};

/** Asks whether a VM has booted. On Proxmox VE 8, and around a freeze, only the node program may ask. */
export async function askGuestAgent(
  { observe, program }: WaysToAgent,
  { node, vmid }: { readonly node: string; readonly vmid: number },
  question: string,
): Promise<SignOfBoot> {
  const { status, error = '' } = await observe(agentEndpoint(node, vmid, question));
  if (status === 200 || BLOCKED_QUESTION.test(error)) return 'answers';
  if (VM_IS_OFF.test(error)) return 'off';
  if (status !== AGENT_SKIPPED && status !== 403) return SILENT_AGENT.test(error) ? 'silent' : 'unknown';
  const byApi = status === 403 ? 'refused' : 'skipped';
  if (!program?.has(node)) return byApi;
  const facts = await unlessFailed(() => program.systemFacts(node, { filesystems: { vmids: [vmid] } }));
  const byNode = facts?.['filesystems'];
  const state = byNode?.state === 'ok' ? readAgentsOfNode(byNode.facts)?.[0]?.state : undefined;
  if (byApi === 'skipped' && (state === undefined || state === 'refused')) return byApi;
  return state === undefined ? 'unknown' : SIGN_BY_STATE[state];
}
