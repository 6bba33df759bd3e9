import { toMs } from '../../../src/core/basics/time-units.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { linesToStopSender } from '../../../src/core/recovery/sender-lines.ts';
import { countOf, formatDateAndTime, linesAtMost, listFirstNames } from '../../../src/core/text/format.ts';
import { briefList } from '../../../src/core/text/say-once.ts';
import { chainShellLines } from '../../guest/recover/by-hand.ts';
import { BEFORE_CLONING } from '../../guest/recover/zfs-copies/clone-lines.ts';
import type { CopyOnSpare, RecoveryState, SpareForecast } from '../forecast/cluster-state.ts';
import { code, type DocumentBlock, strong } from './document.ts';

/** What the recovery plan of a single host says about the clusters that read its backups, or have its copies. */

type State = Pick<RecoveryState, 'cluster' | 'spares'> & Partial<Pick<RecoveryState, 'zone'>>;

const MOST_ON_CARD = 6;

export function describeSpare({ cluster, copies, stuck }: SpareForecast): string {
  if (!stuck) return `Cluster ${cluster} has its backup storage. Whether the guests come back there was not checked.`;
  const but = stuck.length > 0 ? `, apart from ${countOf(stuck.length, 'guest')}` : '';
  const has = copies ? 'can stand in for it' : 'has its backup storage';
  return `Cluster ${cluster} ${has}. The running guests come back there with one approval${but}.`;
}

export const stuckOnSpareLines = ({ cluster, stuck = [] }: SpareForecast): readonly string[] =>
  stuck.map(({ guest, why }) => `${guestLabel(guest)} would not come back on ${cluster}: ${why}.`);

function copyLines({ copies = [], stuck = [] }: SpareForecast): readonly string[] {
  const namesOf = (some: readonly CopyOnSpare[]) => briefList(some.map(({ guest }) => guest));
  const isStuck = (vmid: number) => stuck.some(({ guest }) => guest.vmid === vmid);
  const standbys = copies.filter(({ guest, way }) => 'standbyOn' in way && !isStuck(guest.vmid));
  const others = copies.filter(({ way }) => !('standbyOn' in way));
  const places = listFirstNames([...new Set(others.map(({ place }) => place))], 3);
  return [
    ...(standbys.length > 0
      ? [`These start from their standbys, whose ZFS copies are newer than any backup: ${namesOf(standbys)}.`]
      : []),
    ...(others.length > 0
      ? [`Only root can start these from their newer ZFS copies in ${places}, as the page says: ${namesOf(others)}.`]
      : []),
  ];
}

function copyBlocks({ guest, place, at, way }: CopyOnSpare, zone: string): readonly DocumentBlock[] {
  const title = [strong(guestLabel(guest)), ` has a ZFS copy in ${place}, made ${formatDateAndTime(toMs(at), zone)}.`];
  if ('why' in way) return [{ text: [...title, ` ${way.why}`] }];
  if ('lines' in way)
    return [
      {
        title: [...title, ` ${BEFORE_CLONING}. Once the host is off, as root on ${way.node}:`],
        lines: chainShellLines(way.lines),
      },
    ];
  const says = ` Before its standby starts, stop the sender, whose next run would discard all that it writes. As root on ${way.standbyOn}:`;
  return [{ title: [...title, says], lines: linesToStopSender(guest.node, way.datasets) }];
}

export const spareCardLines = ({ spares = [] }: State): readonly string[] =>
  spares.flatMap((spare) => [
    describeSpare(spare),
    ...copyLines(spare),
    ...linesAtMost(stuckOnSpareLines(spare), MOST_ON_CARD),
  ]);

export function sparesSection({ cluster, spares = [], zone = 'UTC' }: State): readonly DocumentBlock[] {
  return spares.flatMap((spare): readonly DocumentBlock[] => [
    { heading: `Recover on ${spare.cluster}`, level: 2 },
    {
      text: [
        `${describeSpare(spare)} Once you have seen that the host is off, tell the bot: `,
        code(`recover ${cluster} cluster:${spare.cluster} seen:"…"`),
        '. Beforehand, a test of a guest’s backup in that cluster proves that it boots there.',
      ],
    },
    ...(spare.stuck?.length ? [{ items: stuckOnSpareLines(spare) }] : []),
    ...(spare.copies ?? []).flatMap((copy) => copyBlocks(copy, zone)),
  ]);
}
