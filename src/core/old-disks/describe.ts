import { toMs } from '../basics/time-units.ts';
import type { CardText } from '../chat/card.ts';
import type { SoleCopyClaim } from '../chat/claims.ts';
import type { Clock } from '../clock.ts';
import { cardText, cardTextAsString } from '../text/card-text.ts';
import { formatDayNear } from '../text/format.ts';
import { joinText } from '../text/parts.ts';
import { hasNothingOfItsOwn, type OldDisk } from './judge.ts';

/** Words a time in epoch seconds. */
type SayTime = (at: number) => CardText;

/** Says what these disks of one guest hold, in one sentence for each kind of data. */
export function oldDisksText(disks: readonly OldDisk[], sayTime: SayTime): CardText {
  const byKind = Map.groupBy(disks, ({ holds }) => holds.kind);
  return joinText(
    [...byKind.values()].map((alike) => describeAlike(alike, sayTime)),
    ' ',
  );
}

/** The same for an answer or a plan, whose times are told from now. */
export function describeOldDisks(
  disks: readonly OldDisk[],
  { clock, zone }: { readonly clock: Pick<Clock, 'now'>; readonly zone: string },
): string {
  return cardTextAsString(oldDisksText(disks, (at) => formatDayNear(toMs(at), clock.now(), zone)));
}

/** The data of which those sentences say that it is nowhere else. */
export function oldDiskClaims(disks: readonly OldDisk[], fate: 'kept' | 'deleted'): readonly SoleCopyClaim[] {
  return disks
    .filter((disk) => !hasNothingOfItsOwn(disk))
    .map(({ holds, until, vmid, volid }) => {
      const extent = 'since' in holds ? { since: holds.since, until } : { isWhole: true as const };
      return { kind: 'sole-copy', fate, vmid, disk: volid, ...extent };
    });
}

const SINCE_RESTORE = {
  'last-hours': '',
  newest: ' The guest has not run since its restore, so that is its newest data.',
  'maybe-newest': ' That may be its newest data: whether the guest has run since its restore is unknown.',
} as const;

function describeAlike(disks: readonly OldDisk[], sayTime: SayTime): CardText {
  const [first] = disks;
  if (!first) return '';
  const { holds, isCopied, type, until, vmid } = first;
  const names = { says: disks.map(({ volid }) => volid).join(', '), claims: oldDiskClaims(disks, 'kept') };
  const [is, has, it] = disks.length > 1 ? ['are', 'have', 'them'] : ['is', 'has', 'it'];
  const toEnd = until === undefined ? '' : cardText` until ${sayTime(until)}`;
  // A container's backup does not record what exclude-path or a .pxarexclude kept out of it.
  const excluded = (joint: string) => (type === 'lxc' ? `, ${joint} any files that its backups exclude` : '');
  switch (holds.kind) {
    case 'only-copy':
      return cardText`${names} ${is} the only copy of its data${toEnd}: no backup holds ${it}.`;
    case 'standby':
      return cardText`${names} of its standby ${has} its data of ${sayTime(holds.at)} or later, which the restored backup lacked.`;
    case 'older-standby':
      return cardText`${names} of its standby ${has} its data of ${sayTime(holds.at)}, which is no newer than the restored backup${excluded('and')}.`;
    case 'last-hours':
    case 'newest':
    case 'maybe-newest': {
      const from = holds.since === undefined ? 'its backup (time unknown)' : sayTime(holds.since);
      return cardText`${isCopied ? '' : 'Only '}${names} ${has} what it wrote from ${from}${toEnd}${excluded('and')}.${SINCE_RESTORE[holds.kind]}`;
    }
    case 'saved':
      return cardText`The backup that followed its shutdown holds ${names}${excluded('except')}.`;
    case 'never-used':
      return cardText`The guest never ran on ${names}, which ${has} nothing that it wrote.`;
    case 'maybe-newer':
      return cardText`${names} may be newer than the backup of ${vmid} from ${sayTime(holds.since)}.`;
    case 'leftover':
      return cardText`${names} stayed when ${vmid} was destroyed.`;
    case 'unknown':
      return cardText`${names} may be the only copy of its data${toEnd}: whether a backup holds ${it} is unknown.`;
  }
}

/** This stands in place of a line or button. It is no command, so that nobody pastes it. */
export const DELETE_ONLY_BY_NAME =
  'No card offers to delete such a disk. If nobody needs it, name it yourself after volume: in a request to remove a disk of that guest.';
