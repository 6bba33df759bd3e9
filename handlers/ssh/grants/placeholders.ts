import { fail } from '../../../src/core/failure.ts';
import { isPlaceholderName, placeholderName } from '../../../src/core/guest-logins.ts';
import { GRANT_RECORDS, grantSchema, type KeptRecords } from '../../../src/core/kept-records.ts';
import type { CtUser } from '../../../src/core/nodes.ts';
import type { NodeCall, PlannedStep } from '../../../src/core/plan.ts';
import { nodeProgramStep, nodeProgramUndo } from '../../operations/node-and-record-steps.ts';
import type { AccountInGuest, PlannedGrant } from './key-lines.ts';

/**
 * A node program from before 1.9.0 frees the uid of an account that it removes, and cannot be told which uid to give.
 * But useradd takes the one above the highest. So the bot has it add an account without keys, at or above the freed uid,
 * whose marker says for whom it stands.
 */

const nextUid = (users: readonly CtUser[]): number =>
  Math.max(999, ...users.map(({ uid }) => uid).filter((uid) => uid < 60_000)) + 1;

function addCall({ cluster, node, vmid, identity, user }: AccountInGuest, name: string, formerUid: number): NodeCall {
  const args = { vmid, mac: identity, user: name, marker: `bascule:former:${user}:${formerUid}`, sudo: false };
  return { cluster, node, verb: 'ct.user.ensure', args };
}

/** Adds the placeholder to the step that removes an account. It comes afterwards where it then gets that very uid. */
export function withPlaceholder(
  removal: PlannedStep,
  access: AccountInGuest,
  users: readonly CtUser[],
): readonly PlannedStep[] {
  const user = users.find(({ name }) => name === access.user);
  if (!user) return [removal];
  const getsSameUid = nextUid(users.filter((other) => other !== user)) === user.uid;
  const name = placeholderName(getsSameUid ? user.uid : nextUid(users));
  const step = nodeProgramStep(addCall(access, name, user.uid), {
    name: `uid of ${removal.name}`,
    says: `Keeping the uid of ${user.name} from being given out again`,
  });
  return getsSameUid ? [removal, step] : [step, removal];
}

const notePrefix = (user: string): string => `bascule=former=${user}=`;

const findPlaceholder = (users: readonly CtUser[], user: string): CtUser | undefined =>
  users.find(({ name, note }) => isPlaceholderName(name) && note.startsWith(notePrefix(user)));

/** A placeholder has this in its marker where the former account's uid is not known. */
const UNKNOWN_UID = 0;

/** These steps come before a new account is made. Throws conflict where a former holder would not get their own uid. */
export async function planUidSteps(
  access: PlannedGrant,
  users: readonly CtUser[],
  kept: KeptRecords,
  what: string,
): Promise<readonly PlannedStep[]> {
  if (users.some(({ name }) => name === access.user)) return [];
  const placeholder = findPlaceholder(users, access.user);
  if (placeholder) return [releaseStep(access, placeholder, users, what)];
  const removed = await readRemovedWithoutPlaceholder(access, users, kept);
  if (removed.includes(access.user)) return removed.length === 1 ? [] : refuseFormerHolder(access, what);
  // Each of them has freed at most one of the next uids.
  return removed.map((user, index) => {
    const name = placeholderName(nextUid(users) + index);
    const says = `Keeping the uid of ${user} from being given out again`;
    const step = nodeProgramStep(addCall({ ...access, user }, name, UNKNOWN_UID), { name: `uid of ${user}`, says });
    return { ...step, stays: `The account ${name}, which has no keys, stays to keep a uid.` };
  });
}

/** Names the accounts that an earlier version of the bot has removed from this guest. */
async function readRemovedWithoutPlaceholder(
  { cluster, vmid, identity }: PlannedGrant,
  users: readonly CtUser[],
  kept: KeptRecords,
): Promise<readonly string[]> {
  const history = (await kept.history?.(GRANT_RECORDS)) ?? [];
  const lastValues = new Map(history.map(({ key, value }) => [key, value]));
  const revoked = history
    .filter(({ key }) => lastValues.get(key) === null)
    .flatMap(({ value }) => grantSchema.safeParse(value).data ?? [])
    .filter((grant) => grant.cluster === cluster && grant.vmid === vmid && grant.identity === identity);
  return [...new Set(revoked.map(({ user }) => user))].filter(
    (user) => !users.some(({ name }) => name === user) && !findPlaceholder(users, user),
  );
}

function refuseFormerHolder({ user, node }: PlannedGrant, what: string): never {
  return fail('conflict', {
    what,
    why: `${user} had an account there before, and the program on ${node} is too old to give them their home folder back`,
    next: 'an admin runs bascule node update; then ask again',
  });
}

/** Frees the uid that a former holder's home has. */
function releaseStep(access: PlannedGrant, placeholder: CtUser, users: readonly CtUser[], what: string): PlannedStep {
  const { cluster, node, vmid, identity, user } = access;
  const formerUid = Number(placeholder.note.slice(notePrefix(user).length));
  if (nextUid(users.filter((other) => other !== placeholder)) !== formerUid) refuseFormerHolder(access, what);
  const args = { vmid, mac: identity, user: placeholder.name, home: 'keep' };
  const undo = [nodeProgramUndo(addCall(access, placeholder.name, formerUid), `Keeping the uid of ${user} again`)];
  const call: NodeCall = { cluster, node, verb: 'ct.user.remove', args };
  return nodeProgramStep(call, { name: 'uid', says: `Giving ${user} their former uid back`, undo });
}
