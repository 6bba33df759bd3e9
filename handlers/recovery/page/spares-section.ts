import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { countOf, linesAtMost } from '../../../src/core/text/format.ts';
import type { RecoveryState, SpareForecast } from '../forecast/cluster-state.ts';
import { code, type DocumentBlock } from './document.ts';

/** What the recovery plan of a single host says about the clusters that read its backups. */

type State = Pick<RecoveryState, 'cluster' | 'spares'>;

const MOST_ON_CARD = 6;

export function describeSpare({ cluster, stuck }: SpareForecast): string {
  if (!stuck) return `Cluster ${cluster} has its backup storage. Whether the guests come back there was not checked.`;
  const but = stuck.length > 0 ? `, apart from ${countOf(stuck.length, 'guest')}` : '';
  return `Cluster ${cluster} has its backup storage. The running guests come back there with one approval${but}.`;
}

export const stuckOnSpareLines = ({ cluster, stuck = [] }: SpareForecast): readonly string[] =>
  stuck.map(({ guest, why }) => `${guestLabel(guest)} would not come back on ${cluster}: ${why}.`);

export const spareCardLines = ({ spares = [] }: State): readonly string[] =>
  spares.flatMap((spare) => [describeSpare(spare), ...linesAtMost(stuckOnSpareLines(spare), MOST_ON_CARD)]);

export function sparesSection({ cluster, spares = [] }: State): readonly DocumentBlock[] {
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
  ]);
}
