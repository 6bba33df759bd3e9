import type { TerminalLine } from '../../../adapters/store/terminal.ts';
import type { Clock } from '../../core/clock.ts';
import { fail } from '../../core/failure.ts';
import { HEARD, type Progress, readProgress, readWish, type Wish } from '../../selftest/progress.ts';
import { leftLines, offerLines, resultLines } from '../../selftest/words.ts';
import { howToCall, howToStart } from '../how-to-call.ts';

/** The terminal's side of a selftest: it says that it is there, and shows what the bot has written down. */

export interface Terminal {
  readonly line: TerminalLine;
  readonly clock: Clock;
  readonly say: (text: string) => void;
  /** Ctrl-C. */
  readonly interrupted: AbortSignal;
  /** In the demo, the bot and its cluster end with this terminal. */
  readonly isDemo?: boolean;
}

export const NOT_BEGUN = 'The selftest did not begin';

/** The store is polled at this pace. After the other two times, a bot or another terminal counts as gone. */
const POLL_MS = 500;
const BOT_SILENT_MS = 25_000;
const TERMINAL_SILENT_MS = 3000;

export function noBot(why: string): never {
  return fail('unavailable', {
    what: NOT_BEGUN,
    why,
    next: `start the bot with this config, then run this again in another terminal: ${howToStart()}. To try it without a cluster: ${howToCall('selftest --demo')}`,
  });
}

/** Resolves the selftest once it has ended. Throws Failed when it does not begin. */
export async function watch(wish: Omit<Wish, 'at'>, terminal: Terminal): Promise<Progress> {
  const { clock, interrupted, line } = terminal;
  if ((await line.setting('leading')) !== 'yes') noBot('the bot does not run');
  await assertNoOtherSelftest(terminal);
  const first = await readProgress(line);
  const screen = new Screen(terminal);
  let lastHeartbeat = { text: await line.setting(HEARD), at: clock.now() };
  for (;;) {
    const stop = interrupted.aborted;
    await line.wish(JSON.stringify({ ...wish, at: clock.now(), stop } satisfies Wish));
    const [progress, text] = [await readProgress(line), await line.setting(HEARD)];
    if (text !== lastHeartbeat.text) lastHeartbeat = { text, at: clock.now() };
    const isSilent = clock.now() - lastHeartbeat.at > BOT_SILENT_MS;
    if (progress?.id === wish.id) {
      screen.show(progress, isSilent);
      if (progress.phase === 'ended') return line.wish('').then(() => progress);
    } else {
      if (progress && progress.id !== first?.id) refuseSecondSelftest();
      if (interrupted.aborted) fail('conflict', { what: NOT_BEGUN, why: 'it was interrupted', next: 'run it again' });
      if (isSilent)
        await line.wish('').then(() => noBot('the bot does not answer: it does not run, or is an older version'));
      screen.wait(describeWait(progress));
    }
    // Ctrl-C cuts the wait short, so that the bot hears of it at once.
    await clock.wait(POLL_MS, stop ? undefined : interrupted);
  }
}

function describeWait(earlier: Progress | undefined): string {
  if (!earlier || earlier.phase === 'ended') return 'Waiting for the bot to look at the cluster';
  return `An earlier selftest lost its terminal, and removes what it made first. ${earlier.waiting}`;
}

/** A terminal that was killed has left its wish too, but writes it no more. */
async function assertNoOtherSelftest({ clock, line, say }: Terminal): Promise<void> {
  const other = readWish(await line.wished());
  if (!other) return;
  say('Waiting to see whether another selftest runs');
  for (const began = clock.now(); clock.now() - began < TERMINAL_SILENT_MS; await clock.wait(POLL_MS)) {
    const now = readWish(await line.wished());
    if (now && now.at !== other.at) refuseSecondSelftest();
  }
}

function refuseSecondSelftest(): never {
  return fail('conflict', {
    what: NOT_BEGUN,
    why: 'another selftest is running',
    next: 'wait for its end, or stop it: Ctrl-C at its terminal, or cancel its request in chat',
  });
}

/** Prints each thing once, line by line, so that it also reads well in a log. */
class Screen {
  readonly #say: Terminal['say'];
  readonly #isDemo: boolean;
  #hasPlan = false;
  #results = 0;
  #waiting = '';

  constructor({ isDemo = false, say }: Terminal) {
    this.#say = say;
    this.#isDemo = isDemo;
  }

  show(progress: Progress, isBotSilent: boolean): void {
    if (!this.#hasPlan)
      this.#say(['', `Selftest on cluster ${progress.site.cluster}`, ...offerLines(progress), ''].join('\n'));
    this.#hasPlan = true;
    const results = progress.sponsor ? resultLines(progress) : [];
    for (const result of results.slice(this.#results)) this.#say(result);
    this.#results = results.length;
    if (progress.phase === 'ended') this.#say(['', ...this.#lastLines(progress)].join('\n'));
    else if (isBotSilent) this.wait('Waiting for the bot, which does not answer. Start it: it then goes on from here');
    else this.wait(progress.waiting);
  }

  #lastLines(progress: Progress): readonly string[] {
    if (!this.#isDemo || progress.left.length === 0) return leftLines(progress);
    const left = progress.left.map((leftover) => ({ ...leftover, lines: [] }));
    return [
      ...leftLines({ ...progress, left }),
      'The demo ends now, and its cluster with it: you need to remove nothing.',
    ];
  }

  wait(text: string): void {
    if (text !== this.#waiting) this.#say(`  ${text}`);
    this.#waiting = text;
  }
}
