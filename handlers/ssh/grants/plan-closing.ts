import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { refusingAs, throwRefusal } from '../../../src/core/failure.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { readGuestAccounts } from '../accounts/guest-accounts.ts';
import { findLeftovers, type Leftover } from '../accounts/leftovers.ts';
import { isGrantActive } from '../github/key-changes.ts';
import { grantTypeField, mayBeGrantedGuest } from './granted-guest.ts';
import { readGrantHistory } from './history.ts';
import { type HeldAccess, planRevocation, queuedForGrant, readHeldAccess } from './plan-revoke.ts';
import type { RevokeIntent } from './revoke-cards.ts';
import { grantStepSuffix, revocationLines, revokedGuestLabel } from './revoke-lines.ts';
import { endAccountSteps, lockAccountStep, removeUnrecordedKeysStep, removeWithdrawnKeysStep } from './steps.ts';

/**
 * This is `ssh revoke` as three schedules ask for it. It closes in one guest what has ended already, and so takes nothing
 * that is granted. It never deletes an account, and locks one only with `account:keep`.
 */

export const ACCESS_ENDED_SCHEDULE = ACCESS_SCHEDULES.ended;
export const AFTER_START_SCHEDULE = ACCESS_SCHEDULES.afterStart;

export const closesEndedAccess = (schedule: string | undefined): boolean =>
  Object.values(ACCESS_SCHEDULES).some((name) => name === schedule);

/** A grant or extension that waits was planned with the record, and would need a new approval without it. */
export const isAwaited = (held: HeldAccess, grant: Grant): boolean =>
  queuedForGrant(held, grant)?.kind === 'grant' ||
  held.requested.some(({ request }) => request.action === 'ssh.extend' || request.action === 'ssh.grant');

export async function planClosing(
  wanted: { readonly person: string; readonly vmid?: string | undefined; readonly account?: string | undefined },
  context: PlanContext,
): Promise<PlanBody<RevokeIntent>> {
  const { asker, clock, kept, reader, zone } = context;
  const [person, vmid] = [wanted.person, Number(wanted.vmid)];
  // Where a site forbids the lock at the end of a grant, the nightly clean-up must not make it.
  const locks = wanted.account === 'keep' && asker.schedule !== ACCESS_SCHEDULES.nightly;
  const name = (await context.findPerson(person))?.name ?? person;
  const held = await readHeldAccess(kept, { person, cluster: reader.name, vmid });
  const ended = held.grants.filter(
    (grant) => asker.schedule !== AFTER_START_SCHEDULE && !isGrantActive(grant, clock.now()),
  );
  const mayBeGranted = (guest: Guest) => ended.every((grant) => mayBeGrantedGuest(guest, grant));
  return refusingAs(`The ended SSH access of ${name} was not closed`, async () => {
    const revocations = await Promise.all(
      ended.map((grant) =>
        planRevocation(grant, context, {
          account: 'keep',
          sparesAccount: !locks,
          record: isAwaited(held, grant) ? 'stays' : 'stays-with-jump',
          queued: queuedForGrant(held, grant),
          suffix: grantStepSuffix(grant),
        }),
      ),
    );
    const deferred = revocations.find(({ when }) => when === 'later');
    if (deferred) throwRefusal('unavailable', { why: deferred.why ?? '', next: 'wait: the bot tries again' });

    const guest = (await reader.guests()).find((one) => one.vmid === vmid && one.status === 'running');
    // Without a record that is for this guest, the markers in it tell what is left.
    const goesByMarkers = revocations.every(({ when }) => when === 'gone');
    const inGuest =
      guest && goesByMarkers && mayBeGranted(guest) ? await planLeftovers(guest, person, locks, context) : undefined;
    const steps = [...(inGuest?.steps ?? []), ...revocations.flatMap((revocation) => revocation.steps)];
    if (steps.length === 0) throwRefusal('conflict', { why: 'Nothing of it is left', next: 'nothing to do' });
    const first = inGuest?.steps.length ? undefined : revocations[0];
    const label = first ? revokedGuestLabel(first) : guestLabel(guest!);
    const identity = first ? (first.mac ?? first.grant.identity) : inGuest?.mac;
    const lines = revocationLines(revocations, { ...held, queued: [] }, { now: clock.now(), zone, wording: 2 });
    return {
      target: guest && first?.when !== 'gone' ? guestTarget(guest, { identity }) : { kind: 'person', id: person, name },
      title: `Close ended SSH access: ${name} to ${label}`,
      intent: { person, name, wording: 2, ends: first ? lines : [`${label}: what is left of it is closed`], left: [] },
      risks: [{ code: 'ended', says: 'All of this access has ended already.' }],
      steps,
      locks: [guestLock(reader.name, vmid)],
      isReportedBySchedule: true,
      isReadAgain: true,
    };
  });
}

async function planLeftovers(guest: Guest, person: string, locks: boolean, context: PlanContext) {
  const { clock, kept, nodes, reader } = context;
  const { mac } = await reader.guestDetail(guest);
  const place = { cluster: reader.name, vmid: guest.vmid, mac };
  const users = await readGuestAccounts(guest, nodes);
  const steps = findLeftovers(place, users, await readGrantHistory(kept), clock.now())
    .filter(({ period, isOnRecord }) => period.grant.person === person && !isOnRecord)
    .flatMap((leftover) => leftoverSteps({ ...leftover, isOpen: leftover.isOpen && locks }, guest, place));
  return { mac, steps: steps.map((step): PlannedStep => ({ ...step, alone: true })) };
}

/** The guest may be a copy, so the calls name it and not the guest of the grant. */
function leftoverSteps(
  { user, period, markers, withdrawn, hasSudo, isOpen }: Leftover,
  guest: Guest,
  { cluster, mac }: { readonly cluster: string; readonly mac: string | undefined },
): readonly PlannedStep[] {
  const { node, vmid } = guest;
  const account = {
    cluster,
    node,
    vmid,
    ...grantTypeField(guest),
    identity: mac,
    id: period.grant.id,
    user: user.name,
  };
  const suffix = `${vmid} ${user.name}`;
  const steps = markers.map((marker) => removeUnrecordedKeysStep({ ...account, id: marker.replace(/^bascule:/, '') }));
  if (withdrawn.length > 0) steps.push(removeWithdrawnKeysStep(account, period.grant, user, withdrawn));
  steps.push(...endAccountSteps({ ...account, sudo: hasSudo }, !user.ours, { remove: false, suffix }));
  if (isOpen) steps.push(lockAccountStep(account, { suffix }));
  return steps;
}
