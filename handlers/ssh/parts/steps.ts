import type { Guest } from '../../../src/core/cluster.ts';
import { asText } from '../../../src/core/json.ts';
import type { CtUser } from '../../../src/core/nodes.ts';
import { isKeepRecord, type Json, type NodeCall, type PlannedStep, type UndoCall } from '../../../src/core/plan.ts';
import { nodeStep, nodeUndo, recordStep } from '../../../src/core/pve/node-operations.ts';
import { GRANTS, type Grant, grantKey } from '../../../src/core/records-kept.ts';
import {
  type Access,
  accessOf,
  ctLines,
  type Ends,
  jumpLines,
  jumpMarker,
  type Lines,
  markerOf,
  recordValue,
} from './key-lines.ts';

export { linuxName, nameFlaw } from './account-names.ts';
export * from './key-lines.ts';

/**
 * People's access to containers as steps of a plan. One grant is: an account inside the container, key lines there,
 * key lines on the jump host, and a record of ours. sshd itself ends the access: every line carries its end.
 */

/** A number is given again to another container; its network card is not. */
const within = ({ vmid, identity }: Access) => ({ vmid, mac: identity });

const userCall = (access: Access, sudo: boolean, adopt = false): NodeCall => ({
  cluster: access.cluster,
  node: access.node,
  verb: 'ct.user.ensure',
  args: { ...within(access), user: access.user, marker: markerOf(access), sudo, ...(adopt ? { adopt } : {}) },
});

/** The home folder stays: what is in it may be all that is left of somebody's work. */
const removeCall = (access: Access, adopt = false): NodeCall => ({
  cluster: access.cluster,
  node: access.node,
  verb: 'ct.user.remove',
  args: { ...within(access), user: access.user, home: 'keep', ...(adopt ? { adopt } : {}) },
});

const keysCall = (access: Access, lines: readonly string[]): NodeCall => ({
  cluster: access.cluster,
  node: access.node,
  verb: 'ct.keys.set',
  args: { ...within(access), user: access.user, marker: markerOf(access), lines },
});

function jumpCall(access: Lines & { readonly cluster: string }, lines: readonly string[]): NodeCall | undefined {
  const { jump } = access;
  if (!jump) return undefined;
  return {
    cluster: access.cluster,
    node: jump.node,
    verb: 'jump.keys.set',
    args: { user: jump.account, marker: jumpMarker(access), lines },
  };
}

const recordCall = (access: Access, value: Json) => ({
  shelf: GRANTS,
  key: grantKey(access.cluster, access.vmid, access.user),
  value,
});

export interface Around {
  /** Behind each step's name where a plan has several grants: `keys 103`. */
  readonly suffix?: string;
  /** Set on every step ({@link PlannedStep}). */
  readonly alone?: true;
  readonly goesWith?: string;
}

const named = (name: string, { suffix }: Around): string => (suffix === undefined ? name : `${name} ${suffix}`);

function all(steps: readonly (PlannedStep | undefined)[], { alone, goesWith }: Around): readonly PlannedStep[] {
  const more = { ...(alone ? { alone } : {}), ...(goesWith === undefined ? {} : { goesWith }) };
  const done = steps.filter((step) => step !== undefined).map((step) => ({ ...step, ...more }));
  // Where a failure stops nothing, no record may be made of keys that were not written or still give access.
  return done.map((step, n) =>
    alone && isKeepRecord(step.call) && n > 0 ? { ...step, needs: done.slice(0, n).map(({ name }) => name) } : step,
  );
}

/** The key file in the home folder, for people who check by hand. */
const byHand = ({ node, vmid, user }: Access): readonly string[] => [
  `ssh root@${node} pct exec ${vmid} -- grep -n bascule: /home/${user}/.ssh/authorized_keys`,
];

export interface Granting extends Around {
  /** The account as it is in the container now; undefined: there is none, so it is ours to create and to remove. */
  readonly account?: Pick<CtUser, 'ours' | 'sudo'>;
  /** The grant it replaces, with the same id; undefined: there is none. */
  readonly before?: Grant;
  /** Import an account that somebody made by hand. */
  readonly adopt?: boolean;
  /** The jump host of earlier access cannot be reached now: its lines keep their own end, and stay recorded. */
  readonly keepWay?: boolean;
}

/** Account, keys, jump host, record: whatever fails, what was done before it is undone. */
export function grantSteps(access: Access, granting: Granting = {}): readonly PlannedStep[] {
  const { before, keepWay } = granting;
  const old = before && accessOf(before, access.node);
  const label = `${access.user} in CT ${access.vmid}`;
  const jump = jumpCall(access, jumpLines(access));
  const oldJump = old && (keepWay ? undefined : jumpCall(old, jumpLines(old)));
  // The old access went through another jump host: it must not stay.
  const moved = oldJump && (jump === undefined || where(oldJump) !== where(jump)) ? jumpCall(old, []) : undefined;
  const keptJump = old && oldJump && !moved ? jumpLines(old) : [];
  const booked = keepWay && old?.jump ? { ...access, jump: old.jump } : access;
  return all(
    [
      nodeStep(userCall(access, access.sudo, granting.adopt), {
        name: named('account', granting),
        says: `Setting up ${label}${access.sudo ? ' with sudo' : ''}`,
        undo: [accountUndo(access, granting, label)],
      }),
      nodeStep(keysCall(access, ctLines(access)), {
        name: named('keys', granting),
        says: `Writing ${access.lines.length} ${access.lines.length === 1 ? 'key' : 'keys'} of ${label}`,
        // Lines of another id are of another guest that had this number.
        undo: [
          nodeUndo(keysCall(access, old?.id === access.id ? ctLines(old) : []), `Putting the keys of ${label} back`),
        ],
        byHand: byHand(access),
      }),
      moved &&
        nodeStep(moved, {
          name: named('old jump', granting),
          says: `Ending the old access via jump host ${moved.node}`,
          undo: [nodeUndo(oldJump!, `Restoring the old access via jump host ${moved.node}`)],
        }),
      jump &&
        nodeStep(jump, {
          name: named('jump', granting),
          says: `Opening access via jump host ${jump.node}`,
          undo: [nodeUndo(jumpCall(access, keptJump)!, `Putting access via jump host ${jump.node} back as it was`)],
        }),
      recordStep(recordCall(access, recordValue(booked)), (before ?? null) as unknown as Json, {
        name: named('book', granting),
        says: 'Saving who may log in',
      }),
    ],
    granting,
  );
}

const where = ({ node, args }: NodeCall): string => `${node}/${asText(args['user'])}/${asText(args['marker'])}`;

/** An account that was there before stays, with the sudo it had. A home that somebody left is never deleted. */
function accountUndo(access: Access, { account, before }: Granting, label: string): UndoCall {
  if (!account) return nodeUndo(removeCall(access), `Removing ${label}`);
  const sudo = before?.sudo ?? (account.ours && account.sudo);
  return nodeUndo(userCall(access, sudo, !account.ours), `Putting ${label} back as it was`);
}

export interface Revoking extends Around {
  /** The account as it is now; `gone`: there is none; undefined: the container cannot be reached, only the jump host access ends. */
  readonly account: Pick<CtUser, 'ours'> | 'gone' | undefined;
  /** What becomes of the account. */
  readonly remove: boolean;
  /** What becomes of the record: removed, or (where not all can be reached now) kept until it can be. */
  readonly keepEntry?: boolean;
  /** The jump host cannot be reached now. */
  readonly keepWay?: boolean;
}

/** Jump host first, then keys, account and record. What ends can be put back, except an account that is removed. */
export function revokeSteps(grant: Grant, node: string, revoking: Revoking): readonly PlannedStep[] {
  const access = accessOf(grant, node);
  const { account, remove, keepEntry, keepWay } = revoking;
  const label = `${grant.user} in CT ${grant.vmid}`;
  const there = account !== undefined && account !== 'gone';
  const jump = keepWay ? undefined : jumpCall(access, []);
  return all(
    [
      jump &&
        nodeStep(jump, {
          name: named('jump', revoking),
          says: `Ending access via jump host ${jump.node}`,
          undo: [nodeUndo(jumpCall(access, jumpLines(access))!, `Restoring access via jump host ${jump.node}`)],
        }),
      there
        ? nodeStep(keysCall(access, []), {
            name: named('keys', revoking),
            says: `Removing the keys of ${label}`,
            undo: [nodeUndo(keysCall(access, ctLines(access)), `Putting the keys of ${label} back`)],
            byHand: byHand(access),
          })
        : undefined,
      there && !remove && grant.sudo
        ? nodeStep(userCall(access, false, !account.ours), {
            name: named('sudo', revoking),
            says: `Removing sudo from ${label}`,
            undo: [nodeUndo(userCall(access, true, !account.ours), `Giving ${label} sudo again`)],
          })
        : undefined,
      there && remove
        ? nodeStep(removeCall(access, !account.ours), {
            name: named('account', revoking),
            says: `Removing ${label}; its home folder stays`,
          })
        : undefined,
      keepEntry
        ? jump &&
          recordStep(recordCall(access, recordValue(withoutJump(access))), grant as unknown as Json, {
            name: named('book', revoking),
            says: 'Saving that access via the jump host has ended',
          })
        : recordStep(recordCall(access, null), grant as unknown as Json, {
            name: named('book', revoking),
            says: 'Saving that it has ended',
          }),
    ],
    revoking,
  );
}

const withoutJump = ({ jump: _jump, ...access }: Access): Access => access;

/** The same keys with another end. */
export function extendSteps(grant: Grant, node: string, ends: Ends, around: Around = {}): readonly PlannedStep[] {
  return rewriteSteps(grant, { ...accessOf(grant, node), ends }, 'end', around);
}

/** Other keys with the same end. `asked` false: the container cannot be, so its own lines stay. */
export function syncSteps(
  grant: Grant,
  node: string,
  keys: Pick<Grant, 'lines' | 'fingerprints'>,
  { asked = true, ...around }: Around & { readonly asked?: boolean } = {},
): readonly PlannedStep[] {
  return rewriteSteps(grant, { ...accessOf(grant, node), ...keys }, 'keys', around, asked);
}

/** Its container gets the keys that are recorded: others of this grant are gone from it then. */
export function recordedKeysStep(grant: Grant, node: string): PlannedStep {
  const access = accessOf(grant, node);
  return nodeStep(keysCall(access, ctLines(access)), {
    name: 'keys',
    says: `Removing old keys of ${grant.user} in CT ${grant.vmid}`,
    byHand: byHand(access),
  });
}

/** Lines with our mark that are not recorded. */
export interface StrayKeys {
  readonly cluster: string;
  readonly guest: Guest;
  readonly mac: string;
  readonly user: string;
  readonly marker: string;
}

export function strayKeysStep({ cluster, guest, mac, user, marker }: StrayKeys): PlannedStep {
  const { node, vmid } = guest;
  const call: NodeCall = { cluster, node, verb: 'ct.keys.set', args: { vmid, mac, user, marker, lines: [] } };
  const says = `Removing unknown keys of ${user} in CT ${vmid}`;
  return { ...nodeStep(call, { name: `stray ${cluster} ${vmid} ${user} ${marker}`, says }), alone: true };
}

function rewriteSteps(
  grant: Grant,
  access: Access,
  what: 'end' | 'keys',
  around: Around,
  inside = true,
): readonly PlannedStep[] {
  const old = accessOf(grant, access.node);
  const label = `${grant.user} in CT ${grant.vmid}`;
  const jump = jumpCall(access, jumpLines(access));
  const before = what === 'end' ? 'the old end' : 'the old keys';
  return all(
    [
      inside
        ? nodeStep(keysCall(access, ctLines(access)), {
            name: named('keys', around),
            says: what === 'end' ? `Extending the keys of ${label}` : `Writing the keys of ${label} as GitHub has them`,
            undo: [nodeUndo(keysCall(old, ctLines(old)), `Putting ${before} of ${label} back`)],
            byHand: byHand(access),
          })
        : undefined,
      jump &&
        nodeStep(jump, {
          name: named('jump', around),
          says: `${what === 'end' ? 'Extending' : 'Writing the keys of'} the access via jump host ${jump.node}`,
          undo: [nodeUndo(jumpCall(old, jumpLines(old))!, `Putting ${before} on jump host ${jump.node} back`)],
        }),
      recordStep(recordCall(access, recordValue(access)), grant as unknown as Json, {
        name: named('book', around),
        says: `Saving the new ${what}`,
      }),
    ],
    around,
  );
}
