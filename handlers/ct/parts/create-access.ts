import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { isNodeCall, type PlannedStep, type Risk } from '../../../src/core/plan.ts';
import { GRANTS, type Grant, grantSchema, readRecords } from '../../../src/core/records-kept.ts';
import { count } from '../../../src/core/text/format.ts';
import { timeLimitOf } from '../../parts/time-limits.ts';
import { keyRisks, keysFor, keyText, linkedPerson } from '../../ssh/parts/github-login.ts';
import { type Access, grantSteps, linuxName, NEW_ID } from '../../ssh/parts/steps.ts';
import type { AccessIntent } from './create-intent.ts';

/** Who gets SSH access to a new container, with which keys, for how long and through which jump host. */

export interface PeopleWish {
  readonly person?: readonly string[] | undefined;
  readonly sudo?: boolean | undefined;
  /** Seconds. */
  readonly expires?: number | undefined;
}

export interface Newcomer {
  readonly id: string;
  readonly name: string;
  readonly login: string;
  readonly githubId: number;
  /** Linux account. */
  readonly user: string;
  readonly lines: readonly string[];
  readonly fingerprints: readonly string[];
  /** For people, to compare. */
  readonly keys: readonly string[];
}

export interface Newcomers {
  readonly people: readonly Newcomer[];
  readonly sudo: boolean;
  /** Seconds from the approval. */
  readonly lease: number;
  readonly jump?: { readonly node: string; readonly account: string; readonly host: string; readonly port: number };
  /** Records of containers that are gone; those of the new one's number end. */
  readonly olds: readonly Grant[];
  readonly risks: readonly Risk[];
}

/** Undefined when nobody is named. Throws with the reason when somebody cannot get access. */
export async function newcomers(wish: PeopleWish, context: PlanContext, what: string): Promise<Newcomers | undefined> {
  const { defaults, nodes } = context;
  if (!wish.person) return undefined;
  const sudo = wish.sudo ?? false;
  const lease = timeLimitOf(wish.expires, defaults, what);
  if (sudo && !defaults.ssh.sudo)
    fail('forbidden', { what, why: 'The config allows no sudo (house.ssh.sudo)', next: 'ask without sudo:yes' });
  const { jump } = defaults.ssh;
  if (jump && !nodes.has(jump.node))
    fail('unavailable', {
      what,
      why: `People log in via the jump host ${jump.node}, and the bot has no SSH access to it`,
      next: `an admin gives it access: bascule setup node prints what ${jump.node} needs`,
    });
  const people: Newcomer[] = [];
  const risks: Risk[] = [];
  for (const text of wish.person) {
    const { newcomer, risks: own } = await newcomerOf(text, context, what);
    const twin = people.find((other) => other.id === newcomer.id || other.user === newcomer.user);
    if (twin?.id === newcomer.id) continue;
    if (twin) {
      fail('conflict', {
        what,
        why: `${twin.name} and ${newcomer.name} would both have the account ${newcomer.user} in it`,
        next: `give one of them another account name: ${context.root}person add person:… github:… name:…`,
      });
    }
    people.push(newcomer);
    risks.push(...own);
  }
  const olds = (await readRecords(context.kept, GRANTS, grantSchema)).filter(
    (old) => old.cluster === context.reader.name,
  );
  return { people, sudo, lease, ...(jump ? { jump } : {}), olds, risks: [...risks, ...sudoRisk(people, sudo)] };
}

async function newcomerOf(
  text: string,
  context: PlanContext,
  what: string,
): Promise<{ readonly newcomer: Newcomer; readonly risks: readonly Risk[] }> {
  const who = await linkedPerson(text, context, what);
  const seen = await keysFor(who, context.github, what);
  const { refused } = seen;
  const newcomer: Newcomer = {
    id: who.id,
    name: who.name,
    login: seen.login,
    githubId: seen.id,
    user: linuxName(who.login, who.alias),
    lines: seen.keys.map(({ line }) => line),
    fingerprints: seen.keys.map(({ fingerprint }) => fingerprint),
    keys: seen.keys.map(keyText),
  };
  const left = [...new Set(refused.map(({ why }) => why))].join('; ');
  return {
    newcomer,
    risks: [
      ...keyRisks(seen),
      ...(refused.length > 0
        ? [{ code: 'keys-left-out', says: `${count(refused.length, 'key')} of ${seen.login} will not work: ${left}.` }]
        : []),
    ],
  };
}

function sudoRisk(people: readonly Newcomer[], sudo: boolean): readonly Risk[] {
  if (!sudo) return [];
  return [{ code: 'sudo', says: `${people.map(({ user }) => user).join(', ')} may do everything in it, as root.` }];
}

/** Where the container will be; its network card is ours to choose, so that the grant is bound to it. */
export interface NewGuest {
  readonly cluster: string;
  readonly node: string;
  readonly vmid: number;
  readonly name: string;
  readonly mac: string;
  readonly ip: string;
}

/** Accounts and keys are gone with the container when its create is undone; jump host and records need an undo of their own. */
export function newcomerSteps({ people, sudo, lease, jump, olds }: Newcomers, guest: NewGuest): readonly PlannedStep[] {
  return people.flatMap((person) => {
    const access: Access = {
      id: NEW_ID,
      cluster: guest.cluster,
      node: guest.node,
      vmid: guest.vmid,
      identity: guest.mac,
      guest: guest.name,
      person: person.id,
      login: person.login,
      githubId: person.githubId,
      user: person.user,
      sudo,
      lines: person.lines,
      fingerprints: person.fingerprints,
      ...(jump ? { jump: { node: jump.node, account: jump.account, address: guest.ip } } : {}),
      from: '{stamp}',
      ends: { seconds: lease },
    };
    const before = olds.find(({ vmid, user }) => vmid === guest.vmid && user === person.user);
    return grantSteps(access, {
      ...(people.length > 1 ? { suffix: person.user } : {}),
      ...(before ? { before } : {}),
    }).map(goesWithContainer);
  });
}

/** What is done inside a container is gone with it. */
export function goesWithContainer(step: PlannedStep): PlannedStep {
  if (!isNodeCall(step.call) || !step.call.verb.startsWith('ct.')) return step;
  const { undo: _, ...rest } = step;
  return { ...rest, goesWith: 'create' };
}

/** Hashed: who, which keys, how long, through which jump host. */
export function newcomersIntent({ people, sudo, lease, jump }: Newcomers): AccessIntent {
  return {
    people: people.map(({ id, login, githubId, user, keys }) => ({ id, login, githubId, user, keys })),
    sudo,
    leaseSeconds: lease,
    jump: jump ? { ...jump } : null,
  };
}
