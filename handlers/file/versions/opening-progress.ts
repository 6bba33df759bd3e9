import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { CommandContext } from '../../../src/core/commands/command.ts';
import { formatDuration, formatPercent } from '../../../src/core/text/format.ts';
import { currentDeadline } from '../../../src/core/waiting/bystanders.ts';

export type OpeningContext = Pick<CommandContext, 'clock' | 'showProgress'>;

/** A private card cannot be edited, so each report is a message, and they become rarer. */
const REPORT_AFTER = [2, 20, MINUTE, 2 * MINUTE, 5 * MINUTE, 10 * MINUTE, 20 * MINUTE];

/**
 * Returns what `open` returns. If that takes a while, the asker sees what is being opened, and `whySlow`. Where
 * `open` knows how far it has come, it says so with a fraction of 1.
 */
export async function whileOpening<T>(
  { clock, showProgress }: OpeningContext,
  name: string,
  open: (onProgress: (fraction: number) => void) => Promise<T>,
  whySlow?: string,
): Promise<T> {
  let done = '';
  const onProgress = (fraction: number) => {
    done = `, ${formatPercent(fraction)} read`;
  };
  if (!showProgress) return open(onProgress);
  currentDeadline()?.keepQuiet();
  const ended = new AbortController();
  const report = async () => {
    const began = clock.now();
    for (const [index, seconds] of REPORT_AFTER.entries()) {
      while (!ended.signal.aborted && clock.now() - began < toMs(seconds)) await clock.wait(toMs(1), ended.signal);
      if (ended.signal.aborted) return;
      await showProgress(index === 0 ? openingCard(name, whySlow) : stillOpeningCard(name, seconds, done));
    }
  };
  const reporting = report();
  try {
    return await open(onProgress);
  } finally {
    ended.abort();
    // A report that is under way must not arrive after the answer.
    await reporting;
  }
}

const openingCard = (name: string, whySlow = 'That can take a while.'): Card => ({
  title: `Opening ${name}`,
  tone: 'busy',
  lines: [whySlow, 'Nothing is changed.'],
  isPassing: true,
});

const stillOpeningCard = (name: string, seconds: number, done: string): Card => ({
  title: `Still opening ${name}: ${formatDuration(seconds)} so far${done}`,
  tone: 'busy',
  isPassing: true,
});
