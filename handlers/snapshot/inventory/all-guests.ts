import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { countOf, formatWholeDuration, listAtMost } from '../../../src/core/text/format.ts';
import { vmidAndName } from '../../../src/core/text/parts.ts';
import { describeSnapshotAge, readSnapshotsOfEach, snapshotRemark } from '../../guest/snapshots.ts';
import { describeSnapshotMaker } from './maker.ts';

const MOST_NAMED = 8;

interface Found {
  readonly guest: Guest;
  readonly snapshot: Snapshot;
}

/** Lists the snapshots that Proxmox shows, the oldest first. With `older`, in seconds, it leaves out the younger ones. */
export async function snapshotsByAgeCard(
  only: Guest | undefined,
  older: number | undefined,
  context: ReadContext,
): Promise<Card> {
  const { clock, reader } = context;
  const answers = await readSnapshotsOfEach(only ? [only] : await reader.guests(), reader);
  const now = toSeconds(clock.now());
  // One without a time may be of any age, so it is never left out.
  const isOldEnough = ({ at }: Snapshot) => older === undefined || now - at > older;
  const found = answers
    .flatMap(({ guest, snapshots = [] }) =>
      snapshots.filter(isOldEnough).map((snapshot): Found => ({ guest, snapshot })),
    )
    .sort((a, b) => a.snapshot.at - b.snapshot.at || a.guest.vmid - b.guest.vmid);
  const unread = answers.filter(({ snapshots }) => !snapshots).map(({ guest }) => guest);

  const counts = [found.length > 0 ? countOf(found.length, 'snapshot') : 'No snapshots'];
  if (older !== undefined) counts.push(` older than ${formatWholeDuration(older)}`);
  if (found.length > 0 && !only) counts.push(` of ${countOf(new Set(found.map(({ guest }) => guest)).size, 'guest')}`);
  if (unread.length > 0) counts.push(`, UNKNOWN for ${countOf(unread.length, 'guest')}`);
  const lines: CardText[] = [];
  if (unread.length > 0)
    lines.push(`The snapshots of these guests could not be read: ${listAtMost(unread.map(vmidAndName), MOST_NAMED)}`);
  const card: Card = {
    title: `${counts.join('')}: ${only ? guestLabel(only) : `cluster ${reader.name}`}`,
    tone: unread.length > 0 || found.some(({ snapshot }) => !snapshot.usable) ? 'warning' : 'plain',
    lines,
  };
  if (found.length === 0) return card;
  return {
    ...card,
    table: {
      columns: ['Guest', 'Snapshot', 'Age', 'Made by', 'Note'],
      detailColumns: ['Made by', 'Note'],
      rows: found.map((one) => rowOf(one, context)),
    },
    hints: [cardText`${asCode('{root}snapshot delete tag:TAG NAME')} deletes one on several guests`],
  };
}

function rowOf({ guest, snapshot }: Found, context: ReadContext): readonly string[] {
  const name = snapshot.usable ? snapshot.name : `${snapshot.name} (incomplete)`;
  const age = describeSnapshotAge(snapshot, context);
  return [vmidAndName(guest), name, age, describeSnapshotMaker(snapshot), snapshotRemark(snapshot)];
}
