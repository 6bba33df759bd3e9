import { MIB } from '../../../src/core/basics/byte-units.ts';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { GuestType } from '../../../src/core/plans/plan.ts';
import type { CephSummary } from '../../../src/core/systems/ceph.ts';
import { formatDuration } from '../../../src/core/text/format.ts';
import { estimateMovingSeconds, summarizeDowntime } from '../../guest/migration/downtime.ts';
import { mostImportantPackagesFirst } from '../../update/packages/words.ts';
import { interruptionFacts } from '../drain/guest-downtime.ts';
import type { DrainMove } from '../drain/placement.ts';
import { factPerGuest } from '../maintenance/guests.ts';
import { rebootNooutFacts } from '../maintenance/noout.ts';
import type { UpdateStage } from './stage.ts';

/** A card cuts its details from the end, so the guests that notice nothing of their move come last. */
export function updatePlanFacts(stages: readonly UpdateStage[], ceph: CephSummary | undefined): readonly Fact[] {
  const seconds = estimateUpdateSeconds(stages);
  const rebooting = stages.filter(({ cycle }) => cycle).map(({ intent }) => intent.node);
  const details = [
    ...packageFacts(stages),
    ...stages.flatMap((stage) => moveFacts(stage, 'lxc')),
    ...stages.flatMap((stage) => moveFacts(stage, 'qemu')),
  ];
  const distinct = new Map(details.map((fact) => [`${fact.label}: ${fact.value}`, fact]));
  return [
    { label: 'Takes', value: describeDuration(seconds, stages), stands: 'in-summary' },
    ...interruptedFacts(stages),
    ...rebootNooutFacts(
      ceph,
      rebooting,
      stages.flatMap(({ steps }) => steps),
    ),
    ...[...distinct.values()].map((fact): Fact => ({ ...fact, stands: 'in-details' })),
  ];
}

function interruptedFacts(stages: readonly UpdateStage[]): readonly Fact[] {
  const cycles = stages.flatMap(({ cycle }) => cycle ?? []);
  const [first] = cycles;
  if (!first) return [];
  return interruptionFacts(
    cycles.flatMap(({ moves }) => moves),
    first.guests,
    'Offline twice',
  );
}

function moveFacts({ cycle, intent: { node } }: UpdateStage, type: GuestType): readonly Fact[] {
  if (!cycle) return [];
  const describe = ({ guest, place, unsure }: DrainMove) => {
    const target = unsure ? 'a node that HA chooses' : place.node;
    const each = guest.type === 'lxc' ? ' each way' : '';
    return `${node} to ${target} and back, ${summarizeDowntime(guest, place)}${each}`;
  };
  const moves = cycle.moves.filter(({ guest }) => guest.type === type);
  return factPerGuest(moves, cycle.guests, describe, 'move to other nodes and back');
}

/** Each package is named once, with the nodes that get it. What most nodes get comes first. */
function packageFacts(stages: readonly UpdateStage[]): readonly Fact[] {
  const installs = stages.flatMap(({ intent: { node }, updates }) =>
    mostImportantPackagesFirst(updates.install).map(({ name, to }) => ({ node, text: `${name} ${to}` })),
  );
  const packages = [...Map.groupBy(installs, ({ text }) => text)]
    .map(([text, same]) => ({ text, nodes: same.map(({ node }) => node) }))
    .toSorted((a, b) => b.nodes.length - a.nodes.length);
  const facts: Fact[] = [];
  const listedNodes = new Set<string>();
  for (const [names, same] of Map.groupBy(packages, ({ nodes }) => nodes.join(', '))) {
    const nodes = same[0]?.nodes ?? [];
    const kind = nodes.some((node) => listedNodes.has(node)) ? 'More packages' : 'Packages';
    const isAll = nodes.length === stages.length && nodes.length > 1;
    facts.push({ label: `${kind} of ${isAll ? 'each node' : names}`, value: same.map(({ text }) => text).join(', ') });
    for (const node of nodes) listedNodes.add(node);
  }
  return facts;
}

/** Guesses on the slow side, not measured. */
const SECONDS_PER_PACKAGE = 4;
const DOWNLOAD_BYTES_PER_SECOND = 5 * MIB;
/** The firmware of a server alone takes minutes. */
const SECONDS_PER_REBOOT = 5 * MINUTE;
const ROUNDED_TO = 5 * MINUTE;

function describeDuration(seconds: number, stages: readonly UpdateStage[]): string {
  const rounded = formatDuration(Math.ceil(seconds / ROUNDED_TO) * ROUNDED_TO);
  const isOpenEnded = stages.some(({ cycle }) => cycle?.moves.some(({ place }) => place.unknownSizes.length > 0));
  return isOpenEnded ? `more than ${rounded}: the size of some disks is unknown` : `roughly ${rounded}`;
}

export const estimateUpdateSeconds = (stages: readonly UpdateStage[]): number =>
  stages.reduce((total, stage) => total + estimateSeconds(stage), 0);

function estimateSeconds({ cycle, intent, updates }: UpdateStage): number {
  const installing = intent.packages * SECONDS_PER_PACKAGE + (updates.downloadBytes ?? 0) / DOWNLOAD_BYTES_PER_SECOND;
  if (!cycle) return MINUTE + installing;
  return MINUTE + installing + SECONDS_PER_REBOOT + 2 * estimateMovingSeconds(cycle.moves);
}
