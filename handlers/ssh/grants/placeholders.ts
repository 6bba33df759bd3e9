import { fail } from '../../../src/core/failure.ts';
import { isPlaceholderName, placeholderName } from '../../../src/core/guest-logins.ts';
import type { CtUser } from '../../../src/core/nodes.ts';
import type { NodeCall, PlannedStep } from '../../../src/core/plan.ts';
import { nodeProgramStep, nodeProgramUndo } from '../../operations/node-and-record-steps.ts';
import type { AccountInGuest } from './key-lines.ts';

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

/** Frees the uid that a former holder's home has. Throws conflict if their new account would get another one. */
export function releasePlaceholderSteps(
  access: AccountInGuest,
  users: readonly CtUser[],
  what: string,
): readonly PlannedStep[] {
  const { cluster, node, vmid, identity, user } = access;
  const prefix = `bascule=former=${user}=`;
  const placeholder = users.find(({ name, note }) => isPlaceholderName(name) && note.startsWith(prefix));
  if (!placeholder || users.some(({ name }) => name === user)) return [];
  const formerUid = Number(placeholder.note.slice(prefix.length));
  if (nextUid(users.filter((other) => other !== placeholder)) !== formerUid)
    fail('conflict', {
      what,
      why: `${user} had an account there before, and the program on ${node} is too old to give them their home folder back`,
      next: 'an admin runs bascule node update; then ask again',
    });
  const args = { vmid, mac: identity, user: placeholder.name, home: 'keep' };
  const undo = [nodeProgramUndo(addCall(access, placeholder.name, formerUid), `Keeping the uid of ${user} again`)];
  const call: NodeCall = { cluster, node, verb: 'ct.user.remove', args };
  return [nodeProgramStep(call, { name: 'uid', says: `Giving ${user} their former uid back`, undo })];
}
