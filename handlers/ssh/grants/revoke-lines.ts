import { parseStamp } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { fullDateOfStamp } from '../../cards/full-date.ts';
import { describeKeptSudo, uncheckedSudoFacts } from '../accounts/sudo.ts';
import type { ForgottenAccount, StrayKeys } from '../accounts/unmanaged-keys.ts';
import { kindAndVmid, onceItIsBack } from './granted-guest.ts';
import { type HeldAccess, queuedWithoutGrant, type Revocation } from './plan-revoke.ts';

export const grantStepSuffix = ({ vmid, user }: Pick<Grant, 'vmid' | 'user'>): string => `${vmid} ${user}`;

export function revokedGuestLabel({ guest, grant }: Pick<Revocation, 'guest' | 'grant'>): string {
  if (guest) return guestLabel(guest);
  return `${kindAndVmid(grant)} ${grant.guest}`;
}

export type LineOptions = { readonly now: number; readonly zone: string; readonly wording?: 2 };

export function revocationLines(
  revocations: readonly Revocation[],
  held: HeldAccess,
  options: LineOptions,
): readonly string[] {
  return [
    ...revocations.map((revocation) => describeRevocation(revocation, options)),
    ...queuedWithoutGrant(held).map(
      ({ grant }) => `${kindAndVmid(grant)} ${grant.guest}: the approved access that waits for it is dropped`,
    ),
  ];
}

function describeRevocation(revocation: Revocation, options: LineOptions): string {
  const line = describeInContainer(revocation, options);
  if (revocation.unreachableJump === undefined) return line;
  return `${line}; jump host access ends once ${revocation.unreachableJump} can be reached`;
}

function describeInContainer(revocation: Revocation, { now, zone, wording }: LineOptions): string {
  const { grant, when, why = 'it is out of reach', remove, keptAccount } = revocation;
  const label = revokedGuestLabel(revocation);
  const endsJump = grant.jump !== undefined && revocation.unreachableJump === undefined;
  const jumpNote = endsJump ? '; jump host access ends' : '';
  const areRemoved = wording ? 'are removed' : 'end';

  if (when === 'gone') return `${label}: ${why}${jumpNote}`;
  if (when === 'later') {
    const opening = endsJump ? 'Jump host access ends now, the' : 'The';
    const line = `${label}: ${why}. ${opening} keys of ${grant.user} ${areRemoved} ${onceItIsBack(revocation.guest)}`;
    if (grant.until !== undefined && parseStamp(grant.until) > now)
      return `${line}, at the latest ${fullDateOfStamp(grant.until, zone)}`;
    return line;
  }
  if (revocation.absent) return `${label}: the account ${grant.user} no longer exists${jumpNote}`;

  const ended = `${endsJump ? 'keys and jump host access' : 'keys'} ${areRemoved}`;
  const stays = revocation.isLocked ? 'is locked' : 'stays';
  const account = `the account ${grant.user} ${remove ? 'is removed' : stays}`;
  const keptSudo = keptAccount && describeKeptSudo(keptAccount);
  if (keptSudo !== undefined) return `${label}: ${ended}; ${account}, and ${keptSudo}`;
  if (grant.sudo && !remove) return `${label}: ${ended}, sudo too; ${account}`;
  return `${label}: ${ended}; ${account}`;
}

/** Where a line says that sudo ends, this says if the account may have more of it. */
export const uncheckedSudoOfRevoked = (revocations: readonly Revocation[]) =>
  revocations.flatMap(({ grant, keptAccount }) =>
    grant.sudo && keptAccount ? uncheckedSudoFacts(keptAccount, `${grant.user} in ${kindAndVmid(grant)}`) : [],
  );

/** Each line about what a plan cannot remove begins with this, so that somebody removes it by hand. */
export const NOT_REMOVED = 'NOT removed: ';

export function notRemovedLines(
  revocations: readonly Revocation[],
  hidden: number,
  cluster: string,
): readonly string[] {
  const remaining = revocations.map(({ left }) => left).filter((left) => left !== undefined);
  if (hidden > 0) remaining.push(`access on cluster ${cluster} that you may not see`);
  return remaining.map((left) => `${NOT_REMOVED}${left}`);
}

export const deferredRevocationDanger = (revocation: Revocation) => ({
  code: 'stopped' as const,
  says: `The keys in ${revokedGuestLabel(revocation)} stay until the bot can reach it (${revocation.why ?? 'it is out of reach'}).`,
});

/** A lock ends no session, so somebody who leaves may still be logged in. */
export const openSessionsLine = (person: string, user: string, vmid: number, guest: string): string =>
  `${NOT_REMOVED}open sessions and cron jobs of ${user} in ${guest}, which has other keys and so is only locked. Next: {root}ssh revoke person:${person} vmid:${vmid} account:remove`;

export function unlockableAccountLine({ guest, user, person }: StrayKeys): string {
  const next = `{root}ssh revoke person:${person} vmid:${guest.vmid} account:remove`;
  return `${NOT_REMOVED}the account ${user.name} in ${guestLabel(guest)}, which is open and no longer has Bascule’s mark in its comment. Next: ${next}`;
}

/** `ssh import` is no way out: it refuses root, and people whose link is gone. */
export const handAddedKeyLine = (key: string): string => `${NOT_REMOVED}${key}. Next: delete it from that file by hand`;

export function forgottenAccountLine({ cluster, guest, user }: ForgottenAccount): string {
  const next = `if it is theirs, {root}ssh revoke person:${user} vmid:${guest.vmid} cluster:${cluster}`;
  return `${NOT_REMOVED}the account ${user} in ${guestLabel(guest)}, whose grant the bot has forgotten. Next: ${next}`;
}
