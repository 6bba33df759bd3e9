import type { Notice } from '../core/schedule.ts';
import { count } from '../core/text/format.ts';
import {
  CAUSES,
  hasHeld,
  type Obstacle,
  outcomeOf,
  type Progress,
  type Result,
  type Site,
  STEP_NAMES,
  STEPS,
  type StepName,
  verdictOf,
} from './progress.ts';

/** What the card and the terminal say of a selftest. These texts have names in them; the report is written elsewhere. */

/** The name behind its button. It is no command: nobody can type it. */
export const START = 'selftest';

export const whyOf = ({ cause, detail }: Obstacle): string =>
  `${CAUSES[cause][1]}${detail ? ` (${detail.replaceAll('\n', '; ')})` : ''}`;

/** All that it will do, before anybody starts it. */
export function planLines(site: Site): readonly string[] {
  const { backupStorage = '', container, hostname, notes, skips, target = '' } = site;
  if (!container || skips.create) return noContainerLines(skips.create ?? { cause: 'no-place' });
  const does: Readonly<Record<StepName, string>> = {
    create: `Create container ${hostname} on ${container.node}, storage ${container.storage}: not protected, not managed by HA, added to no backup job`,
    grant: 'Give whoever starts it SSH access, with their GitHub keys',
    revoke: 'End that access',
    snapshot: 'Take a snapshot',
    file: 'Restore a file from the snapshot',
    replicate: `Replicate it to ${target}`,
    migrate: `Move it to ${target}`,
    backup: `Back it up to ${backupStorage}; no other backup is deleted`,
    restore: 'Restore that backup as a stopped copy',
  };
  const lines = STEP_NAMES.map((step, n) => {
    const skip = skips[step];
    return `${n + 1}. ${skip ? resultLine(step, { obstacle: skip }) : does[step]}`;
  });
  return [
    ...lines,
    'Then it removes all that it made, also when it is interrupted. It touches nothing else.',
    requestsLine(site),
    ...notes,
  ];
}

/** Where no place was found, the refusal of `ct create` says so itself, with a line for each node. */
function noContainerLines({ cause, detail }: Obstacle): readonly string[] {
  const why = cause === 'no-place' && detail ? '' : `: ${CAUSES[cause][1]}`;
  return [`No container can be made${why}.`, ...(detail?.split('\n') ?? [])];
}

function requestsLine({ skips }: Site): string {
  const steps = STEP_NAMES.filter((step) => !skips[step]).length;
  // The container is stopped and destroyed; the backup and the stopped copy take one request each.
  const removals = 2 + Number(!skips.backup) + Number(!skips.restore);
  return `Expect up to ${steps + removals} requests to confirm or approve in chat: ${count(steps, 'step')}, and ${removals} that remove.`;
}

export function offerLines({ left, onlyRemoves, site }: Progress): readonly string[] {
  if (!onlyRemoves) return planLines(site);
  return ['An earlier selftest has left something. This one only removes it:', ...left.map(({ says }) => says)];
}

const SHOUTED = { held: 'OK', skipped: 'Skipped', failed: 'FAILED', 'not tried': 'Not tried' } as const;

const lineOf = (what: string, result: Pick<Result, 'obstacle'>): string =>
  `${SHOUTED[outcomeOf(result)]}: ${what}${result.obstacle ? `: ${whyOf(result.obstacle)}` : ''}`;

export const resultLine = (step: StepName, result: Pick<Result, 'obstacle'>): string => lineOf(STEPS[step], result);

/** What has ended so far, oldest first. Lines are only ever added. */
export function resultLines({ removals, results }: Progress): readonly string[] {
  return [
    ...STEP_NAMES.flatMap((step) => (results[step] ? resultLine(step, results[step]) : [])),
    ...removals.map((one) => lineOf(`${one.order.command} ${one.order.options['vmid'] ?? ''}`, one)),
  ];
}

export function leftLines({ left, runs }: Progress): readonly string[] {
  if (left.length === 0) return [runs.create ? 'Nothing of it is left.' : 'Nothing was changed.'];
  return left.flatMap(({ lines, says }) => [`STILL THERE: ${says}`, ...lines.map((line) => `Next: ${line}`)]);
}

export const VERDICTS = { passed: 'PASSED', failed: 'FAILED', incomplete: 'NOT finished', skipped: 'SKIPPED' } as const;

export function tally(progress: Progress): string {
  if (progress.onlyRemoves) return 'it was only to remove what an earlier one left';
  return `${STEP_NAMES.filter((step) => hasHeld(progress, step)).length} of ${count(STEP_NAMES.length, 'step')} held`;
}

export function noticeOf(progress: Progress, nameOf: (person: string) => string): Notice {
  const { id, phase, site, sponsor } = progress;
  const about = { key: `selftest/${id}`, whole: true } as const;
  const footer = [id, site.cluster, ...(sponsor ? [`started by ${nameOf(sponsor.person)}`] : [])].join(' · ');
  if (phase === 'offered') {
    const lines = [
      'Somebody ran bascule selftest on the machine of the bot. If you did not expect that, press nothing.',
      'If you press Start, each step is requested in your name, and is confirmed or approved here as always.',
      ...offerLines(progress),
    ];
    const offers = [{ label: 'Start', style: 'primary', command: START, options: { id } } as const];
    return {
      ...about,
      offers,
      card: { title: `Start a selftest on cluster ${site.cluster}?`, tone: 'plain', lines, footer },
    };
  }
  const details = sponsor ? resultLines(progress) : [];
  if (phase !== 'ended') {
    const lines = [
      phase === 'testing'
        ? 'Next: decide on each request below. To stop it, cancel one.'
        : 'It removes what it made. Next: decide on each request below.',
      ...site.notes,
    ];
    return {
      ...about,
      card: {
        title: `Selftest running on cluster ${site.cluster}: ${tally(progress)}`,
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
        lines: leftLines(progress),
        footer,
      },
    };
  const verdict = verdictOf(progress);
  const tone = ({ passed: 'good', failed: 'bad', incomplete: 'warning', skipped: 'warning' } as const)[verdict];
  const title = `Selftest ${VERDICTS[verdict]} on cluster ${site.cluster}: ${tally(progress)}`;
  return { ...about, card: { title, tone, lines: leftLines(progress), details, footer } };
}
