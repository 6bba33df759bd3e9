import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import type { NodeUpdates } from '../../../src/core/node-program/node-updates.ts';
import { IDENTITY_VERSION, keepsIdentities } from '../../../src/core/pve/guest-identity.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { PlacementObstacle } from './verdict.ts';

/** In a half-upgraded cluster, Proxmox lets no guest with an identity move to a node that would drop it. */

export const TOO_OLD_REASON = 'guest-identity-unsupported';

/** Whether these updates take a node from a version that drops identities to one that keeps them. */
export const bringsIdentities = ({ install }: NodeUpdates): boolean =>
  install.some(({ name, from, to }) => name === 'pve-manager' && keepsIdentities(to) && !keepsIdentities(from ?? ''));

/** It is undefined for a node that does not answer. */
export async function nodeKeepsIdentities(node: string, reader: ClusterReader): Promise<boolean | undefined> {
  return keepsIdentities(answerOf(await attempt(() => reader.node(node)))?.pveVersion);
}

/** Those of `targets` that are too old for a guest that has got its identity on `source`. */
export async function nodesTooOldFor(source: string, targets: readonly string[], reader: ClusterReader) {
  if (targets.length === 0 || !(await nodeKeepsIdentities(source, reader))) return [];
  const answers = await Promise.all(targets.map((node) => nodeKeepsIdentities(node, reader)));
  return targets.filter((_, index) => answers[index] === false);
}

export const tooOldObstacle = (node: string) =>
  ({
    code: 'identity',
    why: `${node} needs Proxmox VE ${IDENTITY_VERSION} or newer to keep the guest’s identity`,
    next: cardText`update ${node} first: ${asCode(`{root}node update node:${node}`)}`,
  }) satisfies PlacementObstacle;
