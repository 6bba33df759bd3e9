import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { CardWithOffers, ReadContext } from '../../../src/core/commands/command.ts';
import { findSelectedGuests } from '../../../src/core/commands/guest-selection.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, formatWholeDuration, listAtMost } from '../../../src/core/text/format.ts';
import { vmidAndName } from '../../../src/core/text/parts.ts';
import { describeSnapshotEnd, readSnapshotsOfEach, snapshotAgeCell, snapshotRemark } from '../../guest/snapshots.ts';
import { describeSnapshotMaker } from './maker.ts';
import { isOlderThan, whySpared } from './old-snapshots.ts';

const MOST_NAMED = 8;
/** Discord has five buttons in a row, and one is Details. */
const MOST_OWN_BUTTONS = 3;

interface Found {
  readonly guest: Guest;
  readonly snapshot: Snapshot;
}

/** `older` is in seconds. */
interface Filter {
  readonly only?: Guest;
  readonly tag?: string | undefined;
  readonly older?: number | undefined;
}

/** Lists the snapshots that Proxmox shows, the oldest first. */
export async function snapshotsByAgeCard(filter: Filter, context: ReadContext): Promise<CardWithOffers> {
  const { only, older, tag } = filter;
  const { clock, reader } = context;
  const guests = only ? [only] : await (tag ? findSelectedGuests([`tag:${tag}`], reader) : reader.guests());
  const answers = await readSnapshotsOfEach(guests, reader);
  const now = toSeconds(clock.now());
  const isOldEnough = (snapshot: Snapshot) => older === undefined || isOlderThan(snapshot, older, now);
  const found = answers
    .flatMap(({ guest, snapshots = [] }) =>
      snapshots.filter(isOldEnough).map((snapshot): Found => ({ guest, snapshot })),
    )
    .sort((a, b) => a.snapshot.at - b.snapshot.at || a.guest.vmid - b.guest.vmid);
  const unread = answers.filter(({ snapshots }) => !snapshots).map(({ guest }) => guest);

  const counts = [found.length > 0 ? countOf(found.length, 'snapshot') : 'No snapshots in Proxmox'];
  if (older !== undefined) counts.push(` older than ${formatWholeDuration(older)}`);
  if (found.length > 0 && !only) counts.push(` of ${countOf(new Set(found.map(({ guest }) => guest)).size, 'guest')}`);
  if (unread.length > 0) counts.push(`, UNKNOWN for ${countOf(unread.length, 'guest')}`);
  const lines: CardText[] = [];
  if (unread.length > 0)
    lines.push(`The snapshots of these guests could not be read: ${listAtMost(unread.map(vmidAndName), MOST_NAMED)}`);
  const scope = tag ? `tag ${tag}` : `cluster ${reader.name}`;
  const card: Card = {
    title: `${counts.join('')}: ${only ? guestLabel(only) : scope}`,
    tone: unread.length > 0 || found.some(({ snapshot }) => !snapshot.usable) ? 'warning' : 'plain',
    lines,
    hints: [
      cardText`${asCode(`{root}snapshot list ${only?.vmid ?? 'GUEST'}`)} also shows the ZFS snapshots that Proxmox hides`,
    ],
  };
  if (found.length === 0) return card;
  const hasEnds = found.some(({ snapshot }) => describeSnapshotEnd(snapshot, context.zone));
  return {
    ...card,
    table: {
      columns: ['Guest', 'Snapshot', 'Age', ...(hasEnds ? ['Kept until'] : []), 'Made by', 'Note'],
      detailColumns: ['Made by', 'Note'],
      rows: found.map((one) => rowOf(one, hasEnds, context)),
    },
    offers: deleteOffers(found, filter),
  };
}

/** A few old snapshots get a button each, and more share one. */
function deleteOffers(found: readonly Found[], { only, tag, older }: Filter): readonly CommandOffer[] {
  if (older === undefined) return [];
  const command = 'snapshot delete';
  const deletable = found.filter(({ guest, snapshot }) => !whySpared(guest.vmid, snapshot, []));
  const each = deletable.map(({ guest: { vmid }, snapshot: { name } }) => ({
    label: `Delete ${name} of ${vmid}`,
    command,
    options: { vmid: String(vmid), snapshot: name },
  }));
  if (each.length <= 1) return each;
  const vmid = only ? String(only.vmid) : tag && `tag:${tag}`;
  const all = {
    label: `Delete ${each.length} old snapshots`,
    command,
    options: { ...(vmid && { vmid }), older: formatWholeDuration(older) },
  };
  return each.length <= MOST_OWN_BUTTONS ? [...each, all] : [all];
}

function rowOf({ guest, snapshot }: Found, hasEnds: boolean, context: ReadContext): readonly string[] {
  const name = snapshot.usable ? snapshot.name : `${snapshot.name} (incomplete)`;
  const age = snapshotAgeCell(snapshot, context);
  const end = hasEnds ? [describeSnapshotEnd(snapshot, context.zone)] : [];
  return [vmidAndName(guest), name, age, ...end, describeSnapshotMaker(snapshot), snapshotRemark(snapshot)];
}
