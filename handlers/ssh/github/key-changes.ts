import { createHash } from 'node:crypto';
import { z } from 'zod';
import { Failed, plainFailure } from '../../../src/core/failure.ts';
import type { FetchedGithubKeys, Github, GithubKey } from '../../../src/core/people/github.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { kindAndVmid } from '../grants/granted-guest.ts';

/** `ssh keep` records the keys that GitHub had when somebody decided to leave the granted ones as they are. */
export const keepDecisionSchema = z.strictObject({
  person: z.string(),
  login: z.string(),
  githubId: z.number(),
  /** They are sorted. */
  fingerprints: z.array(z.string()).readonly(),
});
export type KeepDecision = z.infer<typeof keepDecisionSchema>;

export interface ChangedKey {
  readonly fingerprint: string;
  /** `ed25519`, `rsa-3072`. */
  readonly type: string;
  /** Why the key is no longer good enough, although it is still on GitHub. */
  readonly refused?: string;
}

export interface GrantKeyChange {
  readonly grant: Grant;
  readonly added: readonly ChangedKey[];
  readonly removed: readonly ChangedKey[];
}

/** Lists the grants whose keys differ from those on GitHub. */
export function findKeyChanges(grants: readonly Grant[], seen: FetchedGithubKeys): readonly GrantKeyChange[] {
  const refusals = new Map(seen.refused.map((key) => [key.fingerprint, key.why]));
  const onGithub = new Set(seen.keys.map((key) => key.fingerprint));
  const changes: GrantKeyChange[] = [];
  for (const grant of grants) {
    const added = seen.keys
      .filter((key) => !grant.fingerprints.includes(key.fingerprint))
      .map((key) => ({ fingerprint: key.fingerprint, type: keyTypeWithBits(key) }));
    const removed: ChangedKey[] = [];
    for (const [index, fingerprint] of grant.fingerprints.entries()) {
      if (onGithub.has(fingerprint)) continue;
      removed.push({ fingerprint, type: shortKeyType(grant.lines[index] ?? ''), refused: refusals.get(fingerprint) });
    }
    if (added.length + removed.length > 0) changes.push({ grant, added, removed });
  }
  return changes;
}

/** Gives `ed25519` or `rsa-3072`: only the type of an RSA key does not say how strong it is. */
export function keyTypeWithBits({ type, bits }: GithubKey): string {
  if (type === 'ssh-rsa' && bits) return `${shortKeyType(type)}-${bits}`;
  return shortKeyType(type);
}

/** Gives `ed25519`, `sk-ed25519`, `ecdsa-256` or `rsa`, for a whole key or for its type. */
export function shortKeyType(key: string): string {
  const [type = key] = key.split(' ');
  return type
    .replace('@openssh.com', '')
    .replace(/^(sk-)?ssh-/, '$1')
    .replace('ecdsa-sha2-nistp', 'ecdsa-');
}

/** Lists each added or removed key once, with the grants that it concerns, in the order of its first appearance. */
export function distinctChangedKeys(
  changes: readonly GrantKeyChange[],
  which: 'added' | 'removed',
): readonly (ChangedKey & { readonly grants: readonly Grant[] })[] {
  const byFingerprint = new Map<string, ChangedKey & { grants: Grant[] }>();
  for (const change of changes) {
    for (const key of change[which]) {
      const listed = byFingerprint.get(key.fingerprint);
      if (listed) listed.grants.push(change.grant);
      else byFingerprint.set(key.fingerprint, { ...key, grants: [change.grant] });
    }
  }
  return [...byFingerprint.values()];
}

/** A change is shown like this everywhere: `+ SHA256:… ed25519` and `− SHA256:… rsa`. */
export function keyDiffLines(changes: readonly GrantKeyChange[]): readonly string[] {
  const describe = (sign: string, key: ReturnType<typeof distinctChangedKeys>[number]): string => {
    let line = `${sign} ${key.fingerprint} ${key.type}`;
    if (key.refused) line += `; still on GitHub, but too weak: ${key.refused}`;
    if (key.grants.length < changes.length) line += `; only ${key.grants.map(({ vmid }) => vmid).join(', ')}`;
    return line;
  };
  const added = distinctChangedKeys(changes, 'added').map((key) => describe('+', key));
  const removed = distinctChangedKeys(changes, 'removed').map((key) => describe('−', key));
  return [...added, ...removed];
}

/** Gives `103 (sudo), 110, jump ovh1`. */
export function listGrantedPlaces(grants: readonly Grant[]): string {
  const jumps = new Set<string>();
  for (const { jump } of grants) if (jump) jumps.add(`jump ${jump.node}`);
  const containers = grants.toSorted((a, b) => a.vmid - b.vmid).map(describeContainerAccess);
  return [...containers, ...jumps].join(', ');
}

function describeContainerAccess({ vmid, user, login, sudo }: Grant): string {
  const notes: string[] = [];
  if (user !== login.toLowerCase()) notes.push(user);
  if (sudo) notes.push('sudo');
  if (notes.length === 0) return String(vmid);
  return `${vmid} (${notes.join(', ')})`;
}

/** Whether the access has not ended yet. */
export const isGrantActive = ({ until }: Pick<Grant, 'until'>, now: number): boolean =>
  until === undefined || parseStamp(until) > now;

const sortedFingerprints = (keys: readonly { readonly fingerprint: string }[]): readonly string[] =>
  keys.map(({ fingerprint }) => fingerprint).sort();

export const keepDecisionFor = (person: string, seen: FetchedGithubKeys): KeepDecision => ({
  person,
  login: seen.login,
  githubId: seen.id,
  fingerprints: sortedFingerprints(seen.keys),
});

/** Whether somebody has seen these very keys on GitHub, and decided to leave the granted ones. */
export const isCoveredByKeepDecision = (kept: KeepDecision | undefined, seen: FetchedGithubKeys): boolean =>
  kept !== undefined &&
  hashKeySet(kept.githubId, kept.fingerprints) === hashKeySet(seen.id, sortedFingerprints(seen.keys));

/** The same keys of the same GitHub account give the same hash, in any order. */
export const hashKeySet = (id: number, fingerprints: readonly string[]): string =>
  createHash('sha256')
    .update([id, ...fingerprints.toSorted()].join('\n'))
    .digest('hex')
    .slice(0, 16);

export const hashGithubKeys = (seen: FetchedGithubKeys): string => hashKeySet(seen.id, sortedFingerprints(seen.keys));

/**
 * What GitHub said about a person's keys.
 * - `seen`: GitHub has confirmed them just now.
 * - `unsure`: nothing can be concluded.
 * - `stranger`: the login may belong to somebody else now.
 */
export type GithubKeyLookup =
  | { readonly state: 'seen'; readonly seen: FetchedGithubKeys }
  | { readonly state: 'unsure'; readonly why: string }
  | { readonly state: 'stranger'; readonly why: string; readonly next: string };

/**
 * Fetches the keys of the account that one person's grants were made for. `linkedLogin` is the one linked now, if any.
 */
export async function lookUpGrantedKeys(
  grants: readonly Grant[],
  linkedLogin: string | undefined,
  github: Pick<Github, 'keys'>,
): Promise<GithubKeyLookup> {
  const login = linkedLogin ?? grants[0]?.login;
  if (login === undefined) throw new Error('There is neither a linked login nor a grant to take one from');
  try {
    const seen = await github.keys(login, { mayBeEmpty: true });
    if (!seen.fresh) return { state: 'unsure', why: seen.stale ?? 'GitHub did not confirm them' };
    const otherAccountGrant = grants.find(({ githubId }) => githubId !== seen.id);
    if (!otherAccountGrant) return { state: 'seen', seen };
    return {
      state: 'stranger',
      why: `${seen.login} is GitHub account ${seen.id}, but ${kindAndVmid(otherAccountGrant)} was granted to account ${otherAccountGrant.githubId} (${otherAccountGrant.login})`,
      next: 'call the person, do not ask in chat; then remove the access of the other account, and grant it again',
    };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { kind, why, next } = plainFailure(error.failure);
    if (kind === 'unavailable') return { state: 'unsure', why };
    if (kind === 'conflict' || kind === 'not-found' || kind === 'bad-input') return { state: 'stranger', why, next };
    throw error;
  }
}
