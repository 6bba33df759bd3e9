import type { SelftestChannel } from '../../../adapters/store/selftest-channel.ts';
import type { Clock } from '../../core/clock.ts';
import { fail } from '../../core/failure.ts';
import {
  readSelftestProgress,
  readSelftestWish,
  SELFTEST_HEARD_SETTING,
  type SelftestProgress,
  type SelftestWish,
} from '../../selftest/progress.ts';
import { selftestLeftoverLines, selftestOfferLines, selftestResultLines } from '../../selftest/texts.ts';
import { howToCall, howToStart } from '../how-to-call.ts';

/** On its side of a selftest, the terminal says that it is still there, and shows what the bot has stored. */

export interface SelftestTerminal {
  readonly line: SelftestChannel;
  readonly clock: Clock;
  readonly say: (text: string) => void;
  /** Ctrl-C aborts this signal. */
  readonly interrupted: AbortSignal;
  /** In the demo, the bot and its cluster end with this terminal. */
  readonly isDemo?: boolean;
}

export const NOT_BEGUN = 'The selftest did not begin';

/** The store is polled at this pace. After the other two times, a bot or another terminal counts as gone. */
const POLL_MS = 500;
const BOT_SILENT_MS = 25_000;
const TERMINAL_SILENT_MS = 3000;

export function failWithoutBot(why: string): never {
  return fail('unavailable', {
    what: NOT_BEGUN,
    why,
    next: `start the bot with this config, then run this again in another terminal: ${howToStart()}. To try it without a cluster: ${howToCall('selftest --demo')}`,
  });
}

/** Resolves the selftest once it has ended. Throws Failed when it does not begin. */
export async function followSelftest(
  wish: Omit<SelftestWish, 'at'>,
  terminal: SelftestTerminal,
): Promise<SelftestProgress> {
  const { clock, interrupted, line } = terminal;
  if ((await line.setting('leading')) !== 'yes') failWithoutBot('the bot does not run');
  await assertNoOtherSelftest(terminal);
  const first = await readSelftestProgress(line);
  const screen = new Screen(terminal);
  let lastHeartbeat = { text: await line.setting(SELFTEST_HEARD_SETTING), at: clock.now() };
  for (;;) {
    const stop = interrupted.aborted;
    await line.writeRequest(JSON.stringify({ ...wish, at: clock.now(), stop } satisfies SelftestWish));
    const [progress, text] = [await readSelftestProgress(line), await line.setting(SELFTEST_HEARD_SETTING)];
    if (text !== lastHeartbeat.text) lastHeartbeat = { text, at: clock.now() };
    const isSilent = clock.now() - lastHeartbeat.at > BOT_SILENT_MS;
    if (progress?.id === wish.id) {
      screen.show(progress, isSilent);
      if (progress.phase === 'ended') return line.writeRequest('').then(() => progress);
    } else {
      if (progress && progress.id !== first?.id) refuseSecondSelftest();
      if (interrupted.aborted) fail('conflict', { what: NOT_BEGUN, why: 'it was interrupted', next: 'run it again' });
      if (isSilent)
        await line
          .writeRequest('')
          .then(() => failWithoutBot('the bot does not answer: it does not run, or is an older version'));
      screen.wait(describeWait(progress));
    }
    // Ctrl-C cuts the wait short, so that the bot hears of it at once.
    await clock.wait(POLL_MS, stop ? undefined : interrupted);
  }
}

function describeWait(earlier: SelftestProgress | undefined): string {
  if (!earlier || earlier.phase === 'ended') return 'Waiting for the bot to look at the cluster';
  return `An earlier selftest lost its terminal, and removes what it made first. ${earlier.waiting}`;
}

/** A terminal that was killed has left its wish too, but writes it no more. */
async function assertNoOtherSelftest({ clock, line, say }: SelftestTerminal): Promise<void> {
  const other = readSelftestWish(await line.readRequest());
  if (!other) return;
  say('Waiting to see whether another selftest runs');
  for (const began = clock.now(); clock.now() - began < TERMINAL_SILENT_MS; await clock.wait(POLL_MS)) {
    const now = readSelftestWish(await line.readRequest());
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
  readonly #say: SelftestTerminal['say'];
  readonly #isDemo: boolean;
  #hasPlan = false;
  #results = 0;
  #waiting = '';

  constructor({ isDemo = false, say }: SelftestTerminal) {
    this.#say = say;
    this.#isDemo = isDemo;
  }

  show(progress: SelftestProgress, isBotSilent: boolean): void {
    if (!this.#hasPlan)
      this.#say(['', `Selftest on cluster ${progress.site.cluster}`, ...selftestOfferLines(progress), ''].join('\n'));
    this.#hasPlan = true;
    const results = progress.sponsor ? selftestResultLines(progress) : [];
    for (const result of results.slice(this.#results)) this.#say(result);
    this.#results = results.length;
    if (progress.phase === 'ended') this.#say(['', ...this.#lastLines(progress)].join('\n'));
    else if (isBotSilent) this.wait('Waiting for the bot, which does not answer. Start it: it then goes on from here');
    else this.wait(progress.waiting);
  }

  #lastLines(progress: SelftestProgress): readonly string[] {
    if (!this.#isDemo || progress.left.length === 0) return selftestLeftoverLines(progress);
    const left = progress.left.map((leftover) => ({ ...leftover, lines: [] }));
    return [
      ...selftestLeftoverLines({ ...progress, left }),
      'The demo ends now, and its cluster with it: you need to remove nothing.',
    ];
  }

  wait(text: string): void {
    if (text !== this.#waiting) this.#say(`  ${text}`);
    this.#waiting = text;
  }
}
