import type { Fact } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { asRefusal } from '../../../src/core/failure.ts';
import { hasOurLock } from '../../../src/core/node-program/guest-logins.ts';
import type { CtUser, GuestAccounts } from '../../../src/core/node-program/nodes.ts';
import type { PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { type AccountRequirements, assertAccountNotTaken, checkExistingAccount } from '../accounts/preconditions.ts';
import { findHolderOfAccount, type GrantPeriod, isForGuest, readGrantHistory } from './history.ts';
import type { AccountInGuest, PlannedGrant } from './key-lines.ts';
import { planEarlierKeysRemoval } from './plan-strays.ts';
import { endAccountSteps, lockAccountStep, lockUserCall } from './steps.ts';

/** This file decides what a grant does with the account or home that earlier access has left under its name. */

export interface AccountPlan {
  /** The account that the grant uses, as it is after `steps`. Without one, it is made. */
  readonly user?: CtUser | undefined;
  /** The guest as the grant will find it. */
  readonly accounts: GuestAccounts;
  readonly newHome?: true;
  /** It is locked when the keys are written, which reopens it. */
  readonly isLocked?: boolean;
  /** These come before the steps of the grant. */
  readonly steps: readonly PlannedStep[];
  readonly risks: readonly PlanDanger[];
  readonly observations: readonly Fact[];
}

export async function planAccount(
  access: PlannedGrant,
  accounts: GuestAccounts,
  requirements: AccountRequirements,
  { kept, nodes }: PlanContext,
): Promise<AccountPlan> {
  const existing = accounts.users.find(({ name }) => name === access.user);
  const former = findFormerHolder(access, accounts, await readGrantHistory(kept));
  if (former && former.grant.githubId !== access.githubId) {
    assertAccountNotTaken(requirements.before, access.person, requirements.guest);
    return planHandover(access, accounts, former);
  }
  const earlier = await planEarlierKeysRemoval(access, accounts.users, kept);
  const otherKeys = earlier.users.find(({ name }) => name === access.user)?.keys ?? [];
  // Keys that were added by hand end with the grant in whose time they came, also where its account was never locked.
  const locksFirst = existing?.ours === true && !hasOurLock(existing) && !requirements.before && otherKeys.length > 0;
  const isLocked = locksFirst || (existing !== undefined && hasOurLock(existing));
  const users = earlier.users.map((one) => (isLocked && one.name === access.user ? { ...one, keys: [] } : one));
  const { user, risks } = checkExistingAccount(users, access.user, requirements);
  if (isLocked) await assertCanReopen(access, nodes);
  return {
    user,
    accounts,
    isLocked,
    steps: [...earlier.steps, ...(locksFirst ? [lockAccountStep(access)] : [])],
    risks,
    observations: isLocked ? keysSetAsideFacts(otherKeys.length) : [],
  };
}

/** A node program that cannot lock would write the keys, and leave the account locked. */
export async function assertCanReopen(access: AccountInGuest, nodes: PlanContext['nodes']) {
  await asRefusal(() => nodes.dryRun(lockUserCall(access)));
}

export function keysSetAsideFacts(count: number): readonly Fact[] {
  if (count === 0) return [];
  const value = `${countOf(count, 'other key')} of the account, to ~/.ssh/authorized_keys.former`;
  return [{ label: 'Set aside', value, stands: 'among-dangers', isInResult: true }];
}

/** Finds whose files the grant would get: with an account that the bot made, or with the home that one has left. */
function findFormerHolder(
  { cluster, vmid, identity, user: name }: PlannedGrant,
  { users, login }: GuestAccounts,
  history: readonly GrantPeriod[],
): GrantPeriod | undefined {
  const place = { cluster, vmid, mac: identity };
  const user = users.find((one) => one.name === name);
  if (user) return user.ours ? findHolderOfAccount(history, place, user) : undefined;
  if (!login?.home.former) return undefined;
  const named = history.filter(({ grant }) => grant.user === name);
  // A copy has the homes of its original, which is not known here.
  return named.findLast(({ grant }) => isForGuest(grant, place, [])) ?? named.at(-1);
}

/** A home holds tokens and passwords, so another GitHub account gets neither it nor its uid. */
function planHandover(access: PlannedGrant, accounts: GuestAccounts, { grant }: GrantPeriod): AccountPlan {
  const users = accounts.users.filter(({ name }) => name !== access.user);
  const login = accounts.login && { ...accounts.login, home: { path: accounts.login.home.path, former: false } };
  const value = `a new one, since the name ${access.user} was that of another GitHub account (${grant.login})`;
  const plan = {
    accounts: { ...accounts, users, login },
    newHome: true,
    observations: [{ label: 'Home', value }],
  } as const;
  if (users.length === accounts.users.length) return { ...plan, steps: [], risks: [] };
  const says = `The account ${access.user} of ${grant.person} is removed first, and its processes end. Its home stays.`;
  return {
    ...plan,
    steps: endAccountSteps(access, false, { remove: true, suffix: 'former' }),
    risks: [{ code: 'others-access', says }],
  };
}
