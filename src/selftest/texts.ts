import type { Card } from '../core/chat/card.ts';
import type { Notice } from '../core/commands/schedule.ts';
import { countOf } from '../core/text/format.ts';
import {
  hasStepPassed,
  OBSTACLE_CAUSES,
  SELFTEST_STEP_LABELS,
  SELFTEST_STEP_NAMES,
  type SelftestLeftover,
  type SelftestObstacle,
  type SelftestProgress,
  type SelftestSite,
  type SelftestStepName,
  type SelftestStepResult,
  selftestOutcomeOf,
  selftestStepsAt,
  selftestVerdictOf,
} from './progress.ts';

/**
 * What the card and the terminal say about a selftest. These texts contain names of the site, unlike the report, which
 * src/cli/selftest writes.
 */

/** The command name that the Start button carries. It is not a registered command, so nobody can type it. */
export const SELFTEST_START_COMMAND = 'selftest';

export function describeSelftestObstacle({ cause, detail }: SelftestObstacle): string {
  const [, reason] = OBSTACLE_CAUSES[cause];
  if (!detail) return reason;
  return `${reason} (${detail.replaceAll('\n', '; ')})`;
}

/** Describes all that the selftest will do, for people to read before they start it. */
export function selftestPlanLines(site: SelftestSite): readonly string[] {
  const { backupStorage = '', container, hostname, notes, skips, target = '' } = site;
  if (!container || skips.create) return noContainerLines(skips.create ?? { cause: 'no-place' });
  const descriptions: Readonly<Record<SelftestStepName, string>> = {
    create: `Create container ${hostname} on ${container.node}, storage ${container.storage}: not protected, not managed by HA, added to no backup job`,
    grant: 'Give whoever starts it SSH access, with their GitHub keys',
    revoke: 'End that access',
    snapshot: 'Take a snapshot',
    file: `Restore a file from the ${site.fileFromBackup ? 'backup' : 'snapshot'}`,
    replicate: `Replicate it to ${target}`,
    migrate: `Move it to ${target}`,
    backup: `Back it up to ${backupStorage}; no other backup is deleted`,
    restore: 'Restore that backup as a stopped copy',
  };
  const lines = selftestStepsAt(site).map((step, index) => {
    const obstacle = skips[step];
    if (obstacle) return `${index + 1}. ${selftestResultLine(step, { obstacle })}`;
    return `${index + 1}. ${descriptions[step]}`;
  });
  return [
    ...lines,
    'Then it removes all that it made, also when it is interrupted. It touches nothing else.',
    requestsLine(site),
    ...notes,
  ];
}

/** If no node can take the container, the refusal of `ct create` already says so, with a line for each node. */
function noContainerLines({ cause, detail }: SelftestObstacle): readonly string[] {
  const detailLines = detail?.split('\n') ?? [];
  if (cause === 'no-place' && detail) return ['No container can be made.', ...detailLines];
  return [`No container can be made: ${OBSTACLE_CAUSES[cause][1]}.`, ...detailLines];
}

function requestsLine({ skips }: SelftestSite): string {
  const steps = SELFTEST_STEP_NAMES.filter((step) => !skips[step]).length;
  // The container is stopped and destroyed; the backup and the stopped copy take one request each.
  const removals = 2 + Number(!skips.backup) + Number(!skips.restore);
  return `Expect up to ${steps + removals} requests to confirm or approve in chat: ${countOf(steps, 'step')}, and ${removals} that remove.`;
}

export function selftestOfferLines({ left, onlyRemoves, site }: SelftestProgress): readonly string[] {
  if (!onlyRemoves) return selftestPlanLines(site);
  return ['An earlier selftest has left something. This one only removes it:', ...left.map(({ says }) => says)];
}

const OUTCOME_LABELS = { held: 'OK', skipped: 'Skipped', failed: 'FAILED', 'not tried': 'Not tried' } as const;

function outcomeLine(subject: string, result: Pick<SelftestStepResult, 'obstacle'>): string {
  const line = `${OUTCOME_LABELS[selftestOutcomeOf(result)]}: ${subject}`;
  if (!result.obstacle) return line;
  return `${line}: ${describeSelftestObstacle(result.obstacle)}`;
}

export const selftestResultLine = (step: SelftestStepName, result: Pick<SelftestStepResult, 'obstacle'>): string =>
  outcomeLine(SELFTEST_STEP_LABELS[step], result);

/** Lists the steps and removals that have ended so far, oldest first. Lines are only ever added at the end. */
export function selftestResultLines({ removals, results, site }: SelftestProgress): readonly string[] {
  const lines: string[] = [];
  for (const step of selftestStepsAt(site)) {
    const result = results[step];
    if (result) lines.push(selftestResultLine(step, result));
  }
  for (const removal of removals) {
    const { command, options } = removal.order;
    lines.push(outcomeLine(`${command} ${options['vmid'] ?? ''}`, removal));
  }
  return lines;
}

const stillThereLine = ({ says }: SelftestLeftover): string => `STILL THERE: ${says}`;

export function selftestLeftoverLines({ left, runs }: SelftestProgress): readonly string[] {
  if (left.length === 0) return [runs.create ? 'Nothing of it is left.' : 'Nothing was changed.'];
  return left.flatMap((one) => [stillThereLine(one), ...one.lines.map((line) => `Next: ${line}`)]);
}

/** A card has one next step, so several lines go to its Details. A terminal has room for them all. */
export function selftestLeftoverCardText(progress: SelftestProgress): Required<Pick<Card, 'lines' | 'details'>> {
  const { left } = progress;
  if (left.flatMap(({ lines }) => lines).length <= 1) return { lines: selftestLeftoverLines(progress), details: [] };
  return {
    lines: [...left.map(stillThereLine), 'Next: press Details, which has the lines that remove what is left.'],
    details: left.flatMap(({ lines, says }) => [`${says}:`, ...lines]),
  };
}

export const SELFTEST_VERDICT_LABELS = {
  passed: 'PASSED',
  failed: 'FAILED',
  incomplete: 'NOT finished',
  skipped: 'SKIPPED',
} as const;

export function describePassedSteps(progress: SelftestProgress): string {
  if (progress.onlyRemoves) return 'it was only to remove what an earlier one left';
  const held = SELFTEST_STEP_NAMES.filter((step) => hasStepPassed(progress, step)).length;
  const skipped = Object.values(progress.results).filter((result) => selftestOutcomeOf(result) === 'skipped').length;
  const tried = SELFTEST_STEP_NAMES.length - skipped;
  if (skipped === 0) return `${held} of ${countOf(tried, 'step')} held`;
  if (held === tried) return `${countOf(held, 'step')} held, ${skipped} skipped`;
  return `${held} of ${countOf(tried, 'step')} held, ${skipped} skipped`;
}

const NEXT_BY_PHASE = {
  testing: 'Next: decide on each request below. To stop it, cancel one.',
  removing: 'It removes what it made. Next: decide on each request below.',
} as const;

const VERDICT_TONES = { passed: 'good', failed: 'bad', incomplete: 'warning', skipped: 'warning' } as const;

export function selftestNotice(progress: SelftestProgress, nameOf: (person: string) => string): Notice {
  const { id, phase, site, sponsor } = progress;
  const about = { key: `selftest/${id}`, whole: true } as const;
  let footer = `${id} · ${site.cluster}`;
  if (sponsor) footer += ` · started by ${nameOf(sponsor.person)}`;
  if (phase === 'offered') {
    const lines = [
      'Somebody ran bascule selftest on the machine of the bot. If you did not expect that, press nothing.',
      'If you press Start, each step is requested in your name, and is confirmed or approved here as always.',
      ...selftestOfferLines(progress),
    ];
    const offers = [{ label: 'Start', style: 'primary', command: SELFTEST_START_COMMAND, options: { id } } as const];
    return {
      ...about,
      offers,
      card: { title: `Start a selftest on cluster ${site.cluster}?`, tone: 'plain', lines, footer },
    };
  }
  const details = sponsor ? selftestResultLines(progress) : [];
  if (phase !== 'ended') {
    const lines = [NEXT_BY_PHASE[phase], ...site.notes];
    return {
      ...about,
      card: {
        title: `Selftest running on cluster ${site.cluster}: ${describePassedSteps(progress)}`,
        tone: 'busy',
        lines,
        details,
        footer,
      },
    };
  }
  if (!sponsor)
    return {
      ...about,
      card: {
        title: `Selftest not started on cluster ${site.cluster}`,
        tone: 'plain',
        lines: selftestLeftoverLines(progress),
        footer,
      },
    };
  const verdict = selftestVerdictOf(progress);
  const tone = VERDICT_TONES[verdict];
  const title = `Selftest ${SELFTEST_VERDICT_LABELS[verdict]} on cluster ${site.cluster}: ${describePassedSteps(progress)}`;
  const left = selftestLeftoverCardText(progress);
  return { ...about, card: { title, tone, lines: left.lines, details: [...left.details, ...details], footer } };
}
