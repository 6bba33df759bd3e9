import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { hasOurLock } from '../../../src/core/node-program/guest-logins.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { countOf, linesAtMost } from '../../../src/core/text/format.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readGuestAccounts, withoutForbiddenVms } from '../../ssh/accounts/guest-accounts.ts';
import { endOfPeriod, findHolderOfAccount, type GrantPeriod } from '../../ssh/grants/history.ts';
import { type EndedAccessMemory, offerToClose, personNames } from './closing.ts';

/**
 * Somebody may be working in an account whose grant ended before the bot locked any. Such accounts are listed once, and
 * stay open until a person closes them.
 */

const RETRY_AFTER_MS = toMs(10 * MINUTE);
/** Other schedules wait meanwhile, so a large cluster takes several rounds. */
const MAX_GUESTS = 40;
const PEOPLE_PER_CARD = 5;
const MAX_LINES = 20;

interface OpenAccount {
  readonly guest: Guest;
  readonly grant: Grant;
  readonly keys: number;
}

/** Whether this account may only be locked by a person. The grant counts and not the guest, since that may be a copy. */
export function isSpared(period: GrantPeriod, vmid: number, { since, earlier }: EndedAccessMemory): boolean {
  const { grant } = period;
  if (endOfPeriod(period) >= since) return false;
  return earlier.unread.includes(vmid) || earlier.listed.some(({ id, user }) => id === grant.id && user === grant.user);
}

export async function listEarlierAccounts(
  memory: EndedAccessMemory,
  guests: readonly Guest[],
  history: readonly GrantPeriod[],
  context: ScheduleContext,
): Promise<void> {
  const { earlier, since } = memory;
  const now = context.clock.now();
  await readAgainAfterRemovals(earlier, context);
  if (now < earlier.retryAt) return;
  earlier.unread = earlier.unread.filter((vmid) => guests.some((guest) => guest.vmid === vmid));
  const due = guests.filter(({ vmid, status }) => status === 'running' && earlier.unread.includes(vmid));
  const hadGrants = ({ vmid }: Guest) =>
    history.some(({ grant }) => grant.cluster === context.cluster && grant.vmid === vmid);
  // Guests that cannot be read stay in the list, and must not keep the others from their turn.
  const round = due
    .toSorted((a, b) => earlier.unread.indexOf(a.vmid) - earlier.unread.indexOf(b.vmid))
    .slice(0, MAX_GUESTS);
  const allowed = await withoutForbiddenVms(round, context.nodes);
  const news: OpenAccount[] = [];
  await mapWithLimit(round, async (guest) => {
    const { vmid } = guest;
    const read = () => readOpenAccounts(guest, history, since, context);
    const found = allowed.includes(guest) ? await unlessFailed(read) : undefined;
    earlier.unread = earlier.unread.filter((other) => other !== vmid);
    if (!found) {
      // A guest that never had a grant is not the bot's concern, and its node may forbid reading it.
      if (!hadGrants(guest)) return;
      earlier.unread.push(vmid);
      earlier.retryAt = now + RETRY_AFTER_MS;
      return;
    }
    const known = earlier.listed.filter((one) => one.vmid === vmid);
    news.push(...found.filter(({ grant }) => !known.some(({ user }) => user === grant.user)));
    earlier.listed = earlier.listed.filter((one) => !known.includes(one));
    earlier.listed.push(...found.map(({ grant: { id, user } }) => ({ vmid, user, id })));
  });
  await postAccounts(news, context);
}

/** An account that a person has closed is like any other from then on: after a rollback it is closed again. */
async function readAgainAfterRemovals(earlier: EndedAccessMemory['earlier'], context: ScheduleContext): Promise<void> {
  if (earlier.listed.length === 0) return;
  const ended = await context.endedRequests(['ssh revoke', 'person remove'], earlier.checkedAt + 1);
  const locks = new Set(ended.flatMap(({ plan }) => plan.locks));
  const changed = earlier.listed.map(({ vmid }) => vmid).filter((vmid) => locks.has(guestLock(context.cluster, vmid)));
  earlier.unread = [...new Set([...changed, ...earlier.unread])];
  earlier.checkedAt = Math.max(earlier.checkedAt, ...ended.map(({ endedAt = 0 }) => endedAt));
  if (changed.length > 0) earlier.retryAt = 0;
}

async function readOpenAccounts(
  guest: Guest,
  history: readonly GrantPeriod[],
  since: number,
  { cluster, nodes, reader }: ScheduleContext,
): Promise<readonly OpenAccount[]> {
  const open = (await readGuestAccounts(guest, nodes)).filter((user) => user.ours && !hasOurLock(user));
  if (open.length === 0) return [];
  const place = { cluster, vmid: guest.vmid, mac: (await reader.guestDetail(guest)).mac };
  return open.flatMap((user) => {
    const period = findHolderOfAccount(history, place, user);
    if (!period || endOfPeriod(period) >= since) return [];
    return { guest, grant: period.grant, keys: user.keys.filter((key) => !key.ours).length };
  });
}

async function postAccounts(accounts: readonly OpenAccount[], context: ScheduleContext): Promise<void> {
  if (accounts.length === 0) return;
  const nameOf = await personNames(context);
  const inOrder = accounts.toSorted((a, b) => b.keys - a.keys || a.guest.vmid - b.guest.vmid);
  const byPerson = [...Map.groupBy(inOrder, ({ grant }) => grant.person)];
  for (let first = 0; first < byPerson.length; first += PEOPLE_PER_CARD) {
    const people = byPerson.slice(first, first + PEOPLE_PER_CARD);
    const shown = people.flatMap(([, ofPerson]) => ofPerson);
    const lines = shown.map(({ guest, grant, keys }) => {
      const holds = keys > 0 ? `${countOf(keys, 'key')} added by hand, which may still work` : 'no key added by hand';
      return `${guestLabel(guest)}: ${grant.user} (${nameOf(grant.person)}), ${holds}`;
    });
    await context.postNotice({
      key: ['access-ended/earlier', context.cluster, shown[0]?.guest.vmid, shown[0]?.grant.user].join('/'),
      card: {
        title: `Accounts still OPEN: ${countOf(shown.length, 'ended SSH grant')} on cluster ${context.cluster}`,
        tone: 'warning',
        lines: [
          'Bascule now locks an account when its grant ends. These ended earlier, and somebody may be working in them:',
          ...linesAtMost(lines, MAX_LINES),
          'Next: close those that nobody needs. That refuses logins, and stops no process or cron job.',
        ],
      },
      offers: people.map(([person, ofPerson]) =>
        offerToClose(nameOf(person), person, [...new Set(ofPerson.map(({ guest }) => guest.vmid))]),
      ),
    });
  }
}
