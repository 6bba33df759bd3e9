import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { type Risk, stampTime } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { type Grant, grantKey, QUEUE, readRecords } from '../../../src/core/records-kept.ts';
import { guestTarget } from '../../parts/cards.ts';
import { reachable, unlocked } from '../../parts/checks.ts';
import { accountIn, identityOf, running } from './accounts.ts';
import type { GrantIntent } from './grant-intent.ts';
import { grantOf, rehearse, wayIntent, wayLeft } from './grant-plan.ts';
import { lookAt, shortType } from './key-changes.ts';
import { dequeueStep, type Queued, queuedSchema } from './queue.ts';
import { accessOf, grantSteps } from './steps.ts';

/** What waits for a person and a container; throws not-found when nothing does. */
export async function queuedFor(
  kind: Queued['kind'],
  wanted: { readonly person: string; readonly vmid: number },
  { kept, findPerson, reader }: PlanContext,
  what: string,
): Promise<Queued> {
  const person = (await findPerson(wanted.person))?.id ?? wanted.person.replace(/^@/, '');
  const all = await readRecords(kept, QUEUE, queuedSchema);
  return (
    all.find(
      ({ kind: its, grant }) =>
        its === kind && grant.cluster === reader.name && grant.vmid === wanted.vmid && grant.person === person,
    ) ?? fail('not-found', { what, why: `Nothing of ${person} waits for it`, next: 'nothing to do' })
  );
}

/**
 * What was approved while the container did not run, and no more: this sudo, what is left of the time, and of these keys
 * those that are still on GitHub.
 */
export async function planQueued(
  wanted: { readonly person: string; readonly vmid: string },
  context: PlanContext,
): Promise<PlanBody<GrantIntent>> {
  const { reader, clock } = context;
  const vmid = Number(wanted.vmid);
  const guest = (await reader.guests()).find((one) => one.vmid === vmid && one.type === 'lxc');
  const what = `What waited for ${guest ? guestLabel(guest) : `CT ${vmid}`} was not done`;
  const entry = await queuedFor('grant', { person: wanted.person, vmid }, context, what);
  const { grant } = entry;
  const forget = (moot: string) => dropped(entry, guest, moot, context);
  if (grant.until !== undefined && stampTime(grant.until) <= clock.now())
    return forget('the time ran out while it waited');
  if (!guest) {
    // Without the right to see a guest, Proxmox answers as if there were none.
    const machine = (await reader.guests()).some((one) => one.vmid === vmid);
    if (machine || (await reader.vmidFree(vmid))) return forget('the container is gone');
    return fail('unavailable', {
      what,
      why: 'The bot cannot see the container',
      next: "an admin checks the rights of the bot's token",
    });
  }
  const node = await reachable(guest, context, what);
  const detail = await reader.guestDetail(guest);
  const still = await stillWanted(grant, identityOf(detail, what), context);
  if ('moot' in still) return forget(still.moot);
  const guards = [node, unlocked(guest, what), running(guest, what)];
  return { ...(await carriedOut(entry, still, { guest, detail }, context, what)), guards };
}

const baseOf = ({ grant }: Queued, { reader }: PlanContext) => ({
  observations: [],
  risks: [{ code: 'queued', says: `Approved as request ${grant.id}, while the container did not run.` }],
  reserves: [`grant/${reader.name}/${grant.vmid}`],
  locks: [`guest/${reader.name}/${grant.vmid}`, `link/${grant.person}`],
});

/** Nobody wants it any more: it only leaves the queue. */
function dropped(entry: Queued, guest: Guest | undefined, moot: string, context: PlanContext): PlanBody<GrantIntent> {
  const { grant } = entry;
  return {
    ...baseOf(entry, context),
    target: { kind: 'person', id: grant.person, name: grant.person },
    title: `Drop approved SSH access: ${grant.person} to CT ${grant.vmid} ${grant.guest}, ${moot}`,
    intent: { ...intentOf(grant, guest), moot },
    guards: [],
    steps: [dequeueStep(grant, entry, 'queue')],
  };
}

async function carriedOut(
  entry: Queued,
  { keys, risks: own }: Exclude<Still, { readonly moot: string }>,
  { guest, detail }: { readonly guest: Guest; readonly detail: GuestDetail },
  context: PlanContext,
  what: string,
): Promise<Omit<PlanBody<GrantIntent>, 'guards'>> {
  const { kept, nodes, clock, root, defaults, zone } = context;
  const { grant } = entry;
  const before = await grantOf(kept, grantKey(grant.cluster, grant.vmid, grant.user));
  const known = before?.identity === grant.identity ? before : undefined;
  const fitting = { guest, person: grant.person, keys: keys.fingerprints, sudo: grant.sudo };
  const users = await nodes.users(guest.node, guest.vmid);
  const { user, risks } = accountIn(users, grant.user, { ...fitting, ...(known ? { before: known } : {}) }, what, root);
  const steps = grantSteps(accessOf({ ...grant, ...keys, id: known?.id ?? grant.id }, guest.node), {
    ...(user ? { account: user, adopt: !user.ours } : {}),
    ...(before ? { before } : {}),
    keepWay: grant.jump === undefined && (await wayLeft(known, context)) !== undefined,
  });
  await rehearse(steps, user !== undefined, nodes, what);
  const left = Math.floor((stampTime(grant.until ?? '') - clock.now()) / 1000);
  const base = baseOf(entry, context);
  return {
    ...base,
    target: guestTarget(guest, { ...(detail.mac ? { identity: detail.mac } : {}), protected: detail.protection }),
    title: `Give SSH access: ${grant.person} to ${guestLabel(guest)}, which runs now`,
    risks: [...base.risks, ...own, ...risks],
    intent: {
      ...intentOf({ ...grant, ...keys }, guest),
      account: user ? 'is there' : 'new',
      ...wayIntent(grant.jump ? { jump: grant.jump } : { none: 'none was approved' }, defaults),
      zone,
    },
    observations: Number.isFinite(left) ? [{ label: 'Time left', value: `${Math.floor(left / 60)} min` }] : [],
    steps: [...steps, dequeueStep(grant, entry, 'queue')],
  };
}

const intentOf = (grant: Grant, guest: Guest | undefined): GrantIntent => ({
  guest: guest ? guestLabel(guest) : `CT ${grant.vmid} ${grant.guest}`,
  node: guest?.node ?? '',
  person: grant.person,
  name: grant.person,
  login: grant.login,
  githubId: grant.githubId,
  user: grant.user,
  keys: grant.fingerprints.map((print, n) => `${print} ${shortType(grant.lines[n] ?? '')}`),
  sudo: grant.sudo,
  ...(grant.until === undefined ? {} : { until: grant.until }),
});

type Still =
  | { readonly moot: string }
  | { readonly keys: Pick<Grant, 'lines' | 'fingerprints'>; readonly risks: readonly Risk[] };

/**
 * Whether it is wanted still: nobody wants it for another guest, or for a person who left or is somebody else on GitHub.
 * A key that its owner took away meanwhile lets nobody in; one that was added was not approved.
 */
async function stillWanted(
  grant: Grant,
  identity: string,
  { findPerson, github, defaults }: PlanContext,
): Promise<Still> {
  if (grant.identity !== identity) return { moot: 'another guest has its number now' };
  if (grant.sudo && !defaults.ssh.sudo) return { moot: 'the config no longer allows sudo' };
  const who = await findPerson(grant.person);
  if (who?.github?.toLowerCase() !== grant.login.toLowerCase())
    return { moot: 'the person is no longer linked to that login' };
  const look = await lookAt([grant], who.github, github);
  if (look.state === 'stranger') return { moot: look.why };
  const { lines, fingerprints } = grant;
  if (look.state === 'unsure')
    return {
      keys: { lines, fingerprints },
      risks: [{ code: 'stale-keys', says: `GitHub does not answer, so the keys may have changed: ${look.why}.` }],
    };
  const there = new Set(look.seen.keys.map(({ fingerprint }) => fingerprint));
  if (!fingerprints.some((print) => there.has(print))) return { moot: 'none of the keys is on GitHub any more' };
  return {
    keys: {
      lines: lines.filter((_, n) => there.has(fingerprints[n]!)),
      fingerprints: fingerprints.filter((print) => there.has(print)),
    },
    risks: [],
  };
}
