import type { Fact } from '../../../src/core/card.ts';
import type { NodeUpdates } from '../../../src/core/node-updates.ts';
import { formatDuration } from '../../../src/core/text/format.ts';
import { MINUTE } from '../../../src/core/time-units.ts';
import { estimateBytesToCopy, secondsToCopy, summarizeDowntime } from '../../guest/migration/downtime.ts';
import { mostImportantPackagesFirst } from '../../update/packages/words.ts';
import { interruptedFirst } from '../drain/consequences.ts';
import type { DrainMove } from '../drain/placement.ts';
import { factPerGuest } from '../maintenance/guests.ts';
import type { UpdateStage } from './stage.ts';

/** The preview moves facts whose label begins with this to its details. */
export const PACKAGES_LABEL = 'Packages of ';

const DURATION_LABEL = 'Takes';
const INTERRUPTED_LABEL = 'Restarted by each move';

/** The preview has these facts as lines, since a long plan leaves no room for facts above its buttons. */
export const SUMMARY_LABELS: readonly string[] = [DURATION_LABEL, INTERRUPTED_LABEL];

export function updatePlanFacts(stages: readonly UpdateStage[]): readonly Fact[] {
  const guestFacts = stages.flatMap(factsOfGuests);
  const distinct = new Map(guestFacts.map((fact) => [`${fact.label}: ${fact.value}`, fact]));
  const duration = { label: DURATION_LABEL, value: describeDuration(stages) };
  return [duration, ...interruptedFacts(stages), ...distinct.values(), ...packageFacts(stages)];
}

const MOST_GUESTS_NAMED = 8;

function interruptedFacts(stages: readonly UpdateStage[]): readonly Fact[] {
  const cycles = stages.flatMap(({ cycle }) => cycle ?? []);
  const containers = cycles
    .flatMap(({ moves }) => moves.map(({ guest }) => guest))
    .filter(({ type }) => type === 'lxc');
  const [first] = cycles;
  if (!first || containers.length === 0) return [];
  return [{ label: INTERRUPTED_LABEL, value: first.guests.named(containers, MOST_GUESTS_NAMED) }];
}

function factsOfGuests({ cycle, intent: { node } }: UpdateStage): readonly Fact[] {
  if (!cycle) return [];
  const { guests, moves, stoppedOnboot } = cycle;
  const describe = ({ guest, place, unsure }: DrainMove) => {
    const target = unsure ? 'a node that HA chooses' : place.node;
    const each = guest.type === 'lxc' ? ' each way' : '';
    return `${node} to ${target} and back, ${summarizeDowntime(guest, place)}${each}`;
  };
  const facts = [...factPerGuest(interruptedFirst(moves), guests, describe, 'move to other nodes and back')];
  if (stoppedOnboot.length > 0)
    facts.push({ label: `Off now, but started when ${node} boots`, value: guests.named(stoppedOnboot) });
  return facts;
}

/** Nodes that get the same packages share a list. */
function packageFacts(stages: readonly UpdateStage[]): readonly Fact[] {
  const installing = stages.filter(({ updates }) => updates.install.length > 0);
  return [...Map.groupBy(installing, ({ updates }) => listPackages(updates))].map(([value, same]) => ({
    label: `${PACKAGES_LABEL}${same.map(({ intent }) => intent.node).join(', ')}`,
    value,
  }));
}

const MOST_PACKAGES_NAMED = 25;

function listPackages({ install }: NodeUpdates): string {
  const named = mostImportantPackagesFirst(install)
    .slice(0, MOST_PACKAGES_NAMED)
    .map(({ name, to }) => `${name} ${to}`);
  if (install.length > named.length) named.push(`and ${install.length - named.length} more: {root}update list NODE`);
  return named.join(', ');
}

/** These are guesses on the slow side, and were not measured. */
const SECONDS_PER_PACKAGE = 4;
const DOWNLOAD_BYTES_PER_SECOND = 5 * 1024 ** 2;
const SECONDS_PER_MOVE = 30;
/** The firmware of a server alone takes minutes. */
const SECONDS_PER_REBOOT = 5 * MINUTE;
const ROUNDED_TO = 5 * MINUTE;

function describeDuration(stages: readonly UpdateStage[]): string {
  const seconds = stages.reduce((total, stage) => total + estimateSeconds(stage), 0);
  const rounded = formatDuration(Math.ceil(seconds / ROUNDED_TO) * ROUNDED_TO);
  const isOpenEnded = stages.some(({ cycle }) => cycle?.moves.some(({ place }) => place.unknownSizes.length > 0));
  return isOpenEnded ? `more than ${rounded}: the size of some disks is unknown` : `about ${rounded}, as a rough guess`;
}

function estimateSeconds({ cycle, intent, updates }: UpdateStage): number {
  const installing = intent.packages * SECONDS_PER_PACKAGE + (updates.downloadBytes ?? 0) / DOWNLOAD_BYTES_PER_SECOND;
  if (!cycle) return MINUTE + installing;
  let moving = 0;
  for (const { guest, place } of cycle.moves) {
    const memory = guest.type === 'qemu' ? (guest.memoryTotal ?? 0) : 0;
    moving += SECONDS_PER_MOVE + secondsToCopy(estimateBytesToCopy(guest, place) + memory);
  }
  return MINUTE + installing + SECONDS_PER_REBOOT + 2 * moving;
}
