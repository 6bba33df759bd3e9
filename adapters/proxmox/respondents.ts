import { unlessFailed } from '../../src/core/failure.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { asOptional, awaitAnswer } from '../../src/core/waiting/bystanders.ts';
import type { Respondent } from '../../src/core/waiting/deadline.ts';
import type { ReadOnlyClient } from './client.ts';
import type { Subject } from './hanging-nodes.ts';

/** Describes to the deadline of a command whom a question goes to. */
export function respondentOf(client: ReadOnlyClient, { node, storage }: Subject): Respondent {
  if (node === undefined) return { cluster: client.name };
  return {
    cluster: client.name,
    node,
    storage,
    ping: () => client.get(apiReads.nodeVersion(node)),
    isKnownToHang: client.hangingNodes.has(node),
    isKeptBack: () =>
      client.slots.keepsBack(node) || (storage?.id !== undefined && client.gate.keepsBack(node, storage.id)),
  };
}

/** Asks a node at its own address something that the command can do without. It is undefined without an answer. */
export function askBystander<T>(client: ReadOnlyClient, node: string, ask: () => Promise<T>): Promise<T | undefined> {
  return unlessFailed(() => asOptional(() => awaitAnswer(respondentOf(client, { node }), ask)));
}
