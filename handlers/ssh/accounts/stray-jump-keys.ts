import type { ReadContext } from '../../../src/core/commands/command.ts';
import { canonicalIp } from '../../../src/core/network/ip-addresses.ts';
import type { JumpKey } from '../../../src/core/node-program/nodes.ts';
import { GRANT_RECORDS, type Grant, grantSchema, readRecords } from '../../../src/core/store/kept-records.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { shortKeyType } from '../github/key-changes.ts';
import { jumpMarker } from '../grants/key-lines.ts';

/** A stray key is one on a jump host that the bot did not add. Each gives somebody access, and none is ever changed. */

export interface StrayJumpKey {
  readonly jump: string;
  readonly key: JumpKey;
  /** Where the key may connect to, as `10.1.0.103:22`. Undefined means everything that the jump host reaches. */
  readonly opens?: readonly string[];
}

export interface StrayJumpKeys {
  readonly strays: readonly StrayJumpKey[];
  /** Accounts whose lines could not be read, with the reason. */
  readonly unseen: readonly { readonly jump: string; readonly why: string }[];
}

type JumpContext = Pick<ReadContext, 'kept' | 'defaults' | 'nodes'>;

/** Reads the jump account of the config, and those that grants of this cluster still go through. */
export async function readStrayJumpKeys(
  cluster: string,
  { kept, defaults, nodes }: JumpContext,
): Promise<StrayJumpKeys> {
  const grantsBefore = await readRecords(kept, GRANT_RECORDS, grantSchema);
  const grantedJumps = grantsBefore.filter((grant) => grant.cluster === cluster).map((grant) => grant.jump);
  const jumps = [defaults.ssh.jump, ...grantedJumps].filter((jump) => jump !== undefined);
  const accounts = new Map(jumps.map((jump) => [`${jump.account} of ${jump.node}`, jump]));
  const answers = await Promise.all(
    [...accounts].map(async ([jump, { node, account }]) => ({
      jump,
      keys: await attempt(() => nodes.jumpKeys(node, account)),
    })),
  );
  // The grants are read again after the keys, so that one granted meanwhile does not count as stray.
  const grantsAfter = await readRecords(kept, GRANT_RECORDS, grantSchema);
  const recordedMarkers = new Set([...grantsBefore, ...grantsAfter].map(jumpMarker));

  const strays: StrayJumpKey[] = [];
  const unseen: { jump: string; why: string }[] = [];
  for (const { jump, keys } of answers) {
    if ('failed' in keys) {
      unseen.push({ jump, why: keys.failed });
      continue;
    }
    for (const key of keys.value)
      if (!key.marker || !recordedMarkers.has(key.marker)) strays.push({ jump, key, opens: permittedTargets(key) });
  }
  return { strays, unseen };
}

function permittedTargets({ options }: JumpKey): StrayJumpKey['opens'] {
  const targets = [...(options ?? '').matchAll(/(?:^|,)permitopen="([^"]*)"/g)].map(([, target = '']) => target);
  return targets.length > 0 ? targets : undefined;
}

export const jumpKeyLeadsTo = ({ key, opens }: StrayJumpKey, addresses: readonly string[]): boolean =>
  key.unreadable === undefined &&
  (opens === undefined ||
    opens.some((open) => addresses.includes(canonicalIp(open.replaceAll(/:[^:]*$|[[\]]/g, '')) ?? '')));

/** `SHA256:… ed25519 (olga@home) opens 10.1.0.103:22`. */
export function describeStrayJumpKey({ key, opens }: StrayJumpKey): string {
  if (!key.fingerprint) return `line ${key.line}: ${key.unreadable ?? 'no key'}`;
  const comment = key.comment ? ` (${key.comment})` : '';
  return `${key.fingerprint} ${shortKeyType(key.type ?? '')}${comment} opens ${opens?.join(', ') ?? 'every address'}`;
}

export const runIdOfJumpKey = ({ key }: StrayJumpKey): Grant['id'] | undefined => key.marker?.split(':')[1];
