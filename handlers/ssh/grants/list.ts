import type { Card } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, formatDayNear, listFirstNames } from '../../../src/core/text/format.ts';
import { withTemplates } from './granted-guest.ts';
import { readDiskFindings, readGrantMarks } from './known-findings.ts';
import { filterVisibleAccess, queuedForGrant, queuedWithoutGrant, readHeldAccess } from './plan-revoke.ts';
import { describeTimeLimit } from './time-limit.ts';

const QUEUED = { grant: 'new access is queued', revoke: 'removal is queued', keys: 'removal of old keys is queued' };

/** The other kinds of finding let nobody in, or are shown with their grant. */
const FOUND: Readonly<Record<string, string>> = {
  foreign: 'added by hand',
  open: 'access has ended, but the account is open',
  unknown: 'marked as ours, but not granted',
  wrong: 'other keys, end, sudo or route than granted',
  lost: 'the granted account, a key or sudo is missing',
};
const MAX_KEYS = 3;
const MAX_GUESTS = 10;

/** Answers `ssh list` with the grants and known findings of all guests that the asker may see, without looking into any. */
export async function listGrants(context: ReadContext): Promise<Card> {
  const { reader, kept, clock, zone, findPerson } = context;
  // This must fail first: without the list of guests, the filter hides nothing.
  const guests = await withTemplates(reader);
  const { held } = await filterVisibleAccess(await readHeldAccess(kept, { cluster: reader.name }), { reader });
  const marksOf = await readGrantMarks(context);
  const marked: string[][] = [];
  const plain: string[][] = [];
  for (const grant of [...held.grants, ...queuedWithoutGrant(held).map((queued) => queued.grant)]) {
    const guest = guests.find(({ vmid }) => vmid === grant.vmid);
    const kind = queuedForGrant(held, grant)?.kind;
    const marks = marksOf(grant);
    (marks.length > 0 || (kind && kind !== 'grant') ? marked : plain).push([
      guest ? guestLabel(guest) : `${grant.vmid} (no longer exists)`,
      `${(await findPerson(grant.person))?.name ?? grant.person} as ${grant.user}${grant.sudo ? ', with sudo' : ''}`,
      [describeTimeLimit(grant, clock.now(), zone), ...(kind ? [QUEUED[kind]] : []), ...marks].join(', '),
    ]);
  }

  const { findings, last } = await readDiskFindings(context);
  const found: string[][] = [];
  const byAccount = Map.groupBy(findings, ({ place, user, kind }) => [place, user, kind].join('/'));
  for (const same of byAccount.values()) {
    const { place, user, kind } = same[0]!;
    const guest = guests.find(({ vmid }) => String(vmid) === place);
    const isJumpHost = !/^\d+$/.test(place);
    const says = isJumpHost && kind === 'unseen' ? 'could not be checked' : FOUND[kind];
    // A key on a jump host may lead to any guest.
    if (!says || !(isJumpHost ? await context.seesAllGuests() : guest)) continue;
    const keys = listFirstNames([...new Set(same.flatMap(({ key }) => key ?? []))], MAX_KEYS);
    found.push([guest ? guestLabel(guest) : place, user ?? 'jump host', `last check: ${says}${keys && `: ${keys}`}`]);
  }

  const isUnread = (vmid: number) => findings.some(({ place, kind }) => place === String(vmid) && kind === 'unseen');
  const unchecked = guests.filter(
    ({ vmid, template }) => !template && (last?.vmids.includes(vmid) === false || isUnread(vmid)),
  );
  const labels = unchecked.toSorted((a, b) => a.vmid - b.vmid).map((guest) => guestLabel(guest));
  const checked = last
    ? `The guests were last checked ${formatDayNear(last.at, clock.now(), zone)}.`
    : 'No nightly check is on record yet, so keys that were added by hand may be missing here.';
  const warnings = marked.length + found.length;
  let title = countOf(marked.length + plain.length, 'SSH grant');
  if (warnings > 0) title += ` and ${countOf(warnings, 'warning')}`;
  if (!last || labels.length > 0) title += ' (other keys may exist)';
  const rows = [...marked, ...found, ...plain];
  const problems = Array.from({ length: warnings }, (_, index) => index);
  return {
    title: `${title}: cluster ${reader.name}`,
    tone: warnings > 0 ? 'warning' : 'plain',
    lines: [
      labels.length > 0 ? `${checked} Not checked: ${listFirstNames(labels, MAX_GUESTS)}.` : checked,
      cardText`From Bascule’s records. ${asCode('{root}ssh who vmid:…')} reads the keys of one guest now.`,
    ],
    table: rows.length > 0 ? { columns: ['Guest', 'Person', 'Access'], rows, problems } : undefined,
  };
}
