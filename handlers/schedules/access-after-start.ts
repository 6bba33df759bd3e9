import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { DAY, HOUR, MINUTE, toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { type Attempt, attempt } from '../cluster/reading/attempt.ts';
import { readGuestAccounts, withoutForbiddenVms } from '../ssh/accounts/guest-accounts.ts';
import { withoutOwnerKeys } from '../ssh/accounts/owner-keys.ts';
import { isGrantActive } from '../ssh/github/key-changes.ts';
import { type AccessFinding, compareAccountsWithGrants } from '../ssh/grants/compare.ts';
import { isGrantedGuest } from '../ssh/grants/granted-guest.ts';
import { readGrantsAndLocks } from '../ssh/grants/grants-and-locks.ts';
import { type GrantPeriod, readGrantHistory } from '../ssh/grants/history.ts';
import { offersToMend } from '../ssh/grants/mend.ts';
import { perhapsRevokedLines } from '../ssh/grants/perhaps-revoked.ts';
import { readQueuedAccess } from '../ssh/grants/queue.ts';

/**
 * A rollback, restore, clone or failover can bring revoked keys back. Each also starts the guest anew, so the uptime finds
 * them all, whoever made them, and also those that happened while the bot was down.
 */
export const accessAfterStart = defineSchedule({
  name: 'access-after-start',
  summary: 'Checks who can log in to a guest that has started, as after a rollback or failover',
  schedule: '* * * * *',
  budget: 0,
  after: [
    ...['start', 'restore', 'recover'].flatMap((verb) => [`ct ${verb}`, `vm ${verb}`]),
    ...['snapshot rollback', 'ssh revoke', 'ssh grant', 'person remove'],
  ],
  run: (context) => run(context),
});

/** What the last check of a guest saw. Times are epoch seconds. */
const checkSchema = z.strictObject({
  label: z.string(),
  node: z.string(),
  startedAt: z.number(),
  checkedAt: z.number(),
  /** Nothing is left to check or to resolve until its next start. */
  isSettled: z.boolean(),
  /** The card that is open, and the ids of what it reports. */
  card: z.strictObject({ key: z.string(), ids: z.array(z.string()) }).optional(),
});
type Check = z.infer<typeof checkSchema>;
const memorySchema = z.record(z.string(), checkSchema);

/** The list's uptime lags, so starts that are closer than this look like one. A guest settles after twice that time. */
const SAME_START = 30;
/** A guest that cannot be read is reported only after this uptime: its agent may still be starting. */
const BOOT_TIME = 5 * MINUTE;
/** An open card is checked at each round in the guest's first hour, and then only so often. */
const LATER_INTERVAL = 10 * MINUTE;
/** Other schedules wait meanwhile, so the guests of a whole node take several rounds. */
const MAX_GUESTS = 20;
const MAX_LINES = 8;
const MAX_BUTTONS = 5;
const UNREAD = 'unread';

async function run(context: ScheduleContext): Promise<void> {
  const history = await readGrantHistory(context.kept);
  if (history.length === 0) return;
  const listed = await attempt(() => context.reader.guests());
  // Monitoring reports a cluster that does not answer, and the uptimes will still be there afterwards.
  if ('failed' in listed) return;
  const now = toSeconds(context.clock.now());
  const recalled = memorySchema.safeParse(await context.recall()).data ?? {};
  const memory = { ...recalled };
  const here = history.filter(({ grant }) => grant.cluster === context.cluster);
  const byVmid = Map.groupBy(here, ({ grant }) => grant.vmid);

  const due = listed.value.filter((guest) => {
    const [first] = byVmid.get(guest.vmid) ?? [];
    // A guest that never had a grant may be a copy. One that has run for a day was seen by the nightly check.
    const since = first ? toSeconds(first.fromMs) : Math.max(toSeconds(history[0]?.fromMs ?? 0), now - DAY);
    return isDue(guest, memory[guest.vmid], since, now);
  });
  const allowed = new Set(
    await withoutForbiddenVms(
      due.filter(({ node }) => context.nodes.has(node)),
      context.nodes,
    ),
  );
  const guests = due
    .filter((guest) => byVmid.has(guest.vmid) || allowed.has(guest))
    .toSorted((a, b) => (memory[a.vmid]?.checkedAt ?? 0) - (memory[b.vmid]?.checkedAt ?? 0))
    .slice(0, MAX_GUESTS);
  await mapWithLimit(guests, async (guest) => {
    const result = await attempt(() => compareGuest(guest, history, context));
    const outcome = await report(guest, result, memory[guest.vmid]?.card, byVmid.has(guest.vmid), context);
    memory[guest.vmid] = { ...describeStart(guest, now), ...outcome };
  });
  // A VM that root has not allowed is not asked about again until its next start.
  for (const guest of due.filter((one) => !byVmid.has(one.vmid) && !allowed.has(one)))
    memory[guest.vmid] = { ...memory[guest.vmid], ...describeStart(guest, now), isSettled: true };
  await forgetGoneGuests(memory, listed.value, context);
  if (!isDeepStrictEqual(memory, recalled)) await context.remember(memory);
}

function describeStart(guest: Guest, now: number) {
  return { label: guestLabel(guest), node: guest.node, startedAt: now - (guest.uptime ?? 0), checkedAt: now };
}

/** A guest that has been running from before `since` cannot have old keys of the bot. */
function isDue({ node, status, uptime = 0 }: Guest, last: Check | undefined, since: number, now: number): boolean {
  if (status !== 'running') return false;
  const startedAt = now - uptime;
  if (!last) return startedAt > since - SAME_START;
  if (node !== last.node || Math.abs(startedAt - last.startedAt) > SAME_START) return true;
  return !last.isSettled && (uptime < HOUR || now - last.checkedAt >= LATER_INTERVAL);
}

/** Nothing can be concluded about a guest while a run works on it. */
type Comparison = readonly AccessFinding[] | 'busy';

async function compareGuest(
  guest: Guest,
  history: readonly GrantPeriod[],
  context: ScheduleContext,
): Promise<Comparison> {
  const { clock, kept, nodes, reader } = context;
  const { vmid } = guest;
  const before = await readGrantsAndLocks(context);
  if (before.isBusy(vmid)) return 'busy';
  const detail = await reader.guestDetail(guest);
  const users = await withoutOwnerKeys(await readGuestAccounts(guest, nodes), guest, reader);
  const grants = (before.grants.get(vmid) ?? []).filter(
    (grant) => isGrantedGuest(detail, grant) && isGrantActive(grant, clock.now()),
  );
  const findings: AccessFinding[] = [];
  for (const found of compareAccountsWithGrants(vmid, users, grants, clock.now(), history)) {
    // The nightly check reports keys that were added by hand, and removes access that has ended.
    if (found.kind === 'foreign' || found.kind === 'ended') continue;
    // What was approved while the guest was stopped is about to be carried out.
    if (!found.grant || !(await readQueuedAccess(kept, found.grant))) findings.push(found);
  }
  const after = await readGrantsAndLocks(context);
  const hasChanged = !isDeepStrictEqual(before.grants.get(vmid), after.grants.get(vmid));
  return after.isBusy(vmid) || hasChanged ? 'busy' : findings;
}

async function report(
  guest: Guest,
  result: Attempt<Comparison>,
  open: Check['card'],
  hadGrants: boolean,
  context: ScheduleContext,
): Promise<Pick<Check, 'isSettled' | 'card'>> {
  const { uptime = 0, vmid } = guest;
  const label = guestLabel(guest);
  const unchanged = open ? { isSettled: false, card: open } : { isSettled: false };
  const show = async (ids: string[], notice: Omit<Notice, 'key'>) => {
    if (isDeepStrictEqual(ids, open?.ids)) return unchanged;
    let key = `access-after-start/${vmid}/${context.clock.now()}`;
    // An edit notifies nobody, so only a card that has less to report is edited.
    if (open && ids.every((id) => open.ids.includes(id))) key = open.key;
    else if (open)
      await context.postNotice({
        key: open.key,
        card: { title: `Outdated: SSH access to ${label}, see the newer card`, tone: 'plain' },
      });
    await context.postNotice({ key, ...notice });
    return { isSettled: false, card: { key, ids } };
  };

  if ('failed' in result) {
    if (open || uptime < BOOT_TIME) return unchanged;
    // A guest that never had a grant is not the bot's concern, and its node may forbid reading it.
    if (!hadGrants) return { isSettled: true };
    const lines = [
      result.failed,
      'If it was rolled back, restored or failed over, removed keys may work again.',
      cardText`Next: fix that, then ${asCode(`{root}ssh who vmid:${vmid}`)}`,
    ];
    return show([UNREAD], {
      card: { title: `SSH access NOT checked after a start: ${label}`, tone: 'warning', lines },
    });
  }
  if (result.value === 'busy') return unchanged;
  if (result.value.length > 0)
    return show(
      result.value.map(({ id }) => id),
      await describeFindings(guest, result.value, context),
    );
  if (open)
    await context.postNotice({
      key: open.key,
      card: {
        title: `Resolved: SSH access is as granted, ${label}`,
        tone: 'good',
        hints: [cardText`${asCode(`{root}ssh who vmid:${vmid}`)} also shows keys that were added by hand`],
      },
    });
  return { isSettled: uptime >= 2 * SAME_START };
}

async function describeFindings(
  guest: Guest,
  findings: readonly AccessFinding[],
  context: ScheduleContext,
): Promise<Omit<Notice, 'key'>> {
  const people = await context.people();
  const lines: CardText[] = [];
  for (const [kind, meaning] of Object.entries(MEANINGS)) {
    const ids = findings.filter((found) => found.kind === kind).map(({ grant, holder }) => grant?.person ?? holder);
    const names = [...new Set(ids)].map((id) => people.find((person) => person.id === id)?.name ?? id);
    if (names.length > 0) lines.push(`${meaning}: ${names.join(', ')}.`);
  }
  const offers = (await offersToMend(findings, context)).slice(0, MAX_BUTTONS);
  const who = asCode(`{root}ssh who vmid:${guest.vmid}`);
  lines.push('This was found after its start. A rollback, restore or failover brings back the keys of that time.');
  lines.push(...(await perhapsRevokedLines(findings, context)));
  lines.push(offers.length > 0 ? 'Next: fix it with the buttons.' : cardText`Next: ${who}`);
  const letsMoreIn = findings.some(({ kind }) => kind === 'unknown' || kind === 'wrong');
  const details = findings.slice(0, MAX_LINES).map(({ says }) => says);
  const title = `SSH access NOT as granted: ${guestLabel(guest)}`;
  const hints = [cardText`${who} shows all access`];
  return {
    card: { title, tone: letsMoreIn ? 'bad' : 'warning', lines, details, footer: context.cluster, hints },
    offers,
  };
}

const MEANINGS = {
  unknown: 'Can log in without a grant',
  wrong: 'Other keys, end or sudo than granted',
  lost: 'Granted, but missing',
  unseen: 'Keys may not work',
};

async function forgetGoneGuests(
  memory: Record<string, Check>,
  guests: readonly Guest[],
  context: ScheduleContext,
): Promise<void> {
  const listed = new Set(guests.map(({ vmid }) => String(vmid)));
  for (const [vmid, { card, label }] of Object.entries(memory)) {
    if (listed.has(vmid)) continue;
    // Without the right to see a guest, Proxmox answers as if there were none.
    if (card && !(await context.reader.vmidFree(Number(vmid)))) continue;
    if (card)
      await context.postNotice({
        key: card.key,
        card: { title: `Resolved: SSH access to ${label}, which is gone`, tone: 'good' },
      });
    delete memory[vmid];
  }
}
