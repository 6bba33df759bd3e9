import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { KeysSeen } from '../../../src/core/github.ts';
import {
  type Guard,
  isNodeCall,
  type NodeCall,
  type Plan,
  type PlannedStep,
  type Risk,
} from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { GRANTS, type Grant, grantKey, grantSchema } from '../../../src/core/records-kept.ts';
import { span } from '../../../src/core/text/format.ts';
import { guestTarget } from '../../parts/cards.ts';
import { reachable, unlocked } from '../../parts/checks.ts';
import { refusedAs } from '../../parts/guests.ts';
import { timeLimitOf, untilText } from '../../parts/time-limits.ts';
import type { LinkIntent } from '../../person/parts/link-plan.ts';
import { accountIn, identityOf, nobodyElsesIn, running, type Way, wayInto } from './accounts.ts';
import { holderOf, withLink } from './first-access.ts';
import { keyRisks, keysFor, keyText, type Linked } from './github-login.ts';
import type { GrantIntent, WayIntent } from './grant-intent.ts';
import { dequeueStep, queuedOf, queueStep } from './queue.ts';
import { canEnd, type Place } from './revoke-plan.ts';
import { type Access, grantSteps, linuxName, NEW_ID, recordValue } from './steps.ts';

export interface Wanted {
  readonly person: string;
  readonly vmid: string;
  /** Their login on GitHub, where they are not linked to one yet. */
  readonly github?: string | undefined;
  /** Seconds. */
  readonly expires?: number | undefined;
  readonly sudo?: boolean | undefined;
  readonly stopped?: 'refuse' | 'wait' | undefined;
  /** False: not via the jump host. */
  readonly jump?: boolean | undefined;
}

interface Ground {
  readonly guest: Guest;
  readonly detail: GuestDetail;
  readonly guards: readonly Guard[];
  readonly who: Linked;
  readonly link?: PlanBody<LinkIntent>;
  readonly seen: KeysSeen;
  readonly access: Access;
  readonly way: Way;
  /** What is recorded, and the same if it is of this very guest. */
  readonly before?: Grant;
  readonly known?: Grant;
  readonly keepWay: boolean;
  readonly what: string;
}

/** Gives somebody access, or (to a container that does not run) saves everything for when it does. */
export async function planGrant(wanted: Wanted, context: PlanContext): Promise<PlanBody<GrantIntent>> {
  const ground = await groundOf(wanted, context);
  const { guest, what } = ground;
  const waits = guest.status === 'stopped' && wanted.stopped === 'wait';
  if (waits) return withLink(ground.link, await waiting(ground, context));
  const again = 'ask again with stopped:wait, and they get access once it runs';
  const runs = running(guest, what, guest.status === 'stopped' ? again : undefined);
  return withLink(ground.link, await inside(ground, runs, context));
}

async function groundOf(wanted: Wanted, context: PlanContext): Promise<Ground> {
  const { reader, defaults, github, kept } = context;
  const guest = await reader.findGuest(wanted.vmid, 'lxc');
  const first = `No SSH access to ${guestLabel(guest)} was granted`;
  const { link, who } = await holderOf(wanted, context, first);
  const what = `SSH access of ${who.name} to ${guestLabel(guest)} was not granted`;
  const user = linuxName(who.login, who.alias);
  const lease = timeLimitOf(wanted.expires, defaults, what);
  const sudo = wanted.sudo ?? false;
  if (sudo && !defaults.ssh.sudo)
    fail('forbidden', { what, why: 'The config allows no sudo (house.ssh.sudo)', next: 'ask without sudo:yes' });
  const guards = [await reachable(guest, context, what), unlocked(guest, what)];
  const [detail, seen] = await Promise.all([reader.guestDetail(guest), keysFor(who, github, what)]);
  const identity = identityOf(detail, what);
  const [before, way] = [
    await grantOf(kept, grantKey(reader.name, guest.vmid, user)),
    await wayInto(detail, context, what, wanted.jump),
  ];
  const known = before && before.identity === identity ? before : undefined;
  const left = 'none' in way ? await wayLeft(known, context) : undefined;
  const access: Access = {
    id: known?.id ?? NEW_ID,
    cluster: reader.name,
    vmid: guest.vmid,
    identity,
    guest: guest.name,
    person: who.id,
    login: seen.login,
    githubId: seen.id,
    user,
    sudo,
    lines: seen.keys.map((key) => key.line),
    fingerprints: seen.keys.map((key) => key.fingerprint),
    ...('jump' in way ? { jump: way.jump } : {}),
    ...(known?.adopted ? { adopted: true } : {}),
    from: '{stamp}',
    node: guest.node,
    ends: { seconds: lease },
  };
  return {
    guest,
    detail,
    guards,
    who,
    seen,
    access,
    way:
      'none' in way && left !== undefined
        ? { ...way, none: `${way.none}; the earlier access via ${left} keeps its end` }
        : way,
    keepWay: left !== undefined,
    ...(link ? { link } : {}),
    ...(before ? { before } : {}),
    ...(known ? { known } : {}),
    what,
  };
}

/** The jump host of earlier access that cannot be reached to end it now. */
export async function wayLeft(known: Grant | undefined, place: Place): Promise<string | undefined> {
  const node = known?.jump?.node;
  return node === undefined || (await canEnd(node, place)) ? undefined : node;
}

/** The recorded grant; one that is not as this Bascule writes it counts as none, and the step that replaces it says so. */
export async function grantOf(kept: PlanContext['kept'], key: string): Promise<Grant | undefined> {
  const read = grantSchema.safeParse((await kept.entry(GRANTS, key))?.value);
  return read.success ? read.data : undefined;
}

async function inside(ground: Ground, runs: Guard, context: PlanContext): Promise<PlanBody<GrantIntent>> {
  const { guest, access, before, known, keepWay, what, who } = ground;
  const { nodes, kept, root } = context;
  const users = await nodes.users(guest.node, guest.vmid);
  const { user, risks } = accountIn(
    users,
    access.user,
    { guest, person: who.id, keys: access.fingerprints, sudo: access.sudo, ...(known ? { before: known } : {}) },
    what,
    root,
  );
  const steps = grantSteps(access, {
    ...(user ? { account: user, adopt: !user.ours } : {}),
    ...(before ? { before } : {}),
    keepWay,
  });
  await rehearse(steps, user !== undefined, nodes, what);
  const queued = await queuedOf(kept, access);
  return {
    ...planBase(ground, context),
    title: `Give SSH access: ${who.name} to ${guestLabel(guest)} for ${span(leaseSeconds(access))}`,
    intent: { ...intentOf(ground, context), account: user ? 'is there' : 'new' },
    guards: [...ground.guards, runs],
    risks: [...risksOf(ground), ...risks],
    steps: [...steps, ...(queued ? [dequeueStep(access, queued, 'queue')] : [])],
  };
}

/** What the node agents would refuse they refuse here, before anybody approves: sudo, vmids, verbs, the jump account. */
export async function rehearse(
  steps: readonly PlannedStep[],
  accountThere: boolean,
  nodes: PlanContext['nodes'],
  what: string,
): Promise<void> {
  const calls = steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
  for (const call of calls) {
    // The node agent looks for the account whose keys it would write.
    if (call.verb === 'ct.keys.set' && !accountThere) continue;
    await refusedAs(what, () => nodes.dryRun(call));
  }
}

/** Nothing is changed now; the time limit runs from the approval all the same. */
async function waiting(ground: Ground, context: PlanContext): Promise<PlanBody<GrantIntent>> {
  const { guest, access, known, who, what } = ground;
  const before = await queuedOf(context.kept, access);
  for (const other of [known, before?.grant]) nobodyElsesIn(other, who.id, guest, what, context.root);
  if (before && before.kind !== 'grant') {
    fail('conflict', {
      what,
      why: `Removing ${before.kind === 'keys' ? 'some keys from it' : 'access to it'} was approved, and waits until it runs`,
      next: `start it with ${context.root}ct start ${guest.vmid}, and ask again once that is done`,
    });
  }
  return {
    ...planBase(ground, context),
    title: `Give SSH access: ${who.name} to ${guestLabel(guest)}, once it runs`,
    intent: { ...intentOf(ground, context), waits: true },
    guards: [...ground.guards, { code: 'stopped', says: 'it is stopped' }],
    risks: [
      ...risksOf(ground),
      { code: 'stopped', says: 'It is stopped: they get access once it runs. The time limit starts at the approval.' },
    ],
    steps: [queueStep(access, { kind: 'grant', grant: recordValue(access) }, before, 'queue')],
  };
}

function planBase(
  { guest, detail, seen, known, who }: Ground,
  { reader, clock, zone }: PlanContext,
): Pick<Plan, 'target' | 'observations' | 'reserves' | 'locks'> {
  const refused = seen.refused.map(({ fingerprint, type, why }) => `${fingerprint ?? type}: ${why}`);
  return {
    target: guestTarget(guest, { ...(detail.mac ? { identity: detail.mac } : {}), protected: detail.protection }),
    observations: [
      ...(known ? [{ label: 'Access now', value: nowText(known, clock.now(), zone) }] : []),
      ...(refused.length > 0 ? [{ label: 'Keys not used', value: refused.join('; ') }] : []),
    ],
    reserves: [`grant/${reader.name}/${guest.vmid}`],
    // Nobody gets access here while another run removes all of theirs.
    locks: [`guest/${reader.name}/${guest.vmid}`, `link/${who.id}`],
  };
}

const nowText = (grant: Grant, now: number, zone: string): string =>
  `${untilText(grant, now, zone)}${grant.sudo ? ', sudo' : ''}, ${grant.lines.length} ${grant.lines.length === 1 ? 'key' : 'keys'}`;

const leaseSeconds = ({ ends }: Access): number => (ends && 'seconds' in ends ? ends.seconds : 0);

/** Everything people rely on; the zone only tells how its end is shown. */
function intentOf({ guest, who, seen, access, way }: Ground, { zone, defaults }: PlanContext): GrantIntent {
  return {
    guest: guestLabel(guest),
    node: guest.node,
    person: who.id,
    name: who.name,
    login: access.login,
    githubId: access.githubId,
    user: access.user,
    keys: seen.keys.map(keyText),
    sudo: access.sudo,
    lease: leaseSeconds(access),
    ...wayIntent(way, defaults),
    zone,
  };
}

export function wayIntent(way: Way, { ssh }: PlanContext['defaults']): WayIntent {
  if ('none' in way) return { noJump: way.none, ...(way.address ? { address: way.address } : {}) };
  return { jump: way.jump.node, address: way.jump.address, through: through(ssh.jump) };
}

/** `-J` of the ssh command. */
const through = (jump: PlanContext['defaults']['ssh']['jump']): string =>
  jump ? `${jump.account}@${jump.host}${jump.port === 22 ? '' : `:${jump.port}`}` : '';

function risksOf({ seen, access }: Ground): readonly Risk[] {
  return [
    ...(access.sudo ? [{ code: 'sudo', says: `${access.user} may become root with sudo, without a password.` }] : []),
    ...keyRisks(seen),
  ];
}
