import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Chat, MenuEntry } from '../core/chat/chat.ts';
import { PLATFORMS } from '../core/chat/platforms.ts';
import type { Notice } from '../core/commands/schedule.ts';
import { Failed, type Failure, plainFailure } from '../core/failure.ts';
import { formatStamp } from '../core/plans/plan.ts';
import { cardText } from '../core/text/card-text.ts';
import { within } from '../core/waiting/within.ts';
import type { Notices } from '../messages/notices.ts';
import { noticePlaces } from '../messages/places.ts';

/** Seconds to wait before each of the first retries. An outage that ends within them is only logged. */
const FIRST_RETRY_DELAYS = [5, 30];
const LATER_RETRY_DELAY = 10 * MINUTE;
/** The start waits no longer for the first try. */
const FIRST_TRY_MS = toMs(5);

export interface RegisteringParts extends Pick<BasicParts, 'config' | 'chats' | 'clock' | 'log' | 'onBroken'> {
  readonly menu: readonly MenuEntry[];
  readonly signal: AbortSignal;
  readonly notices: Pick<Notices, 'post'>;
}

/**
 * Gives each platform the commands of this version and config, and resolves after the first try. Alerts and buttons work
 * without them, so a failure is posted and tried again in the background.
 */
export async function registerMenus(parts: RegisteringParts): Promise<void> {
  const firstTries = parts.chats.map(async (chat) => {
    const failure = await tryToRegister(chat, parts);
    if (failure) retryUntilRegistered(chat, failure, parts).catch(parts.onBroken);
  });
  await within(FIRST_TRY_MS, Promise.all(firstTries).catch(parts.onBroken));
}

async function tryToRegister(chat: Chat, { log, menu, signal }: RegisteringParts): Promise<Failure | undefined> {
  try {
    await chat.registerMenu?.(menu, signal);
    return undefined;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (!signal.aborted)
      log.warn({ platform: chat.platform, error: plainFailure(error.failure) }, 'the commands were not registered');
    return error.failure;
  }
}

async function retryUntilRegistered(chat: Chat, first: Failure, parts: RegisteringParts): Promise<void> {
  const { clock, signal } = parts;
  const { name } = PLATFORMS[chat.platform];
  const key = `commands/${chat.platform}/${formatStamp(clock.now())}`;
  let failure: Failure | undefined = first;
  let wasPosted = false;
  for (let retries = 0; failure && !signal.aborted; retries += 1) {
    if (failure.kind !== 'unavailable' || retries >= FIRST_RETRY_DELAYS.length) {
      const effect = 'Commands may be missing or outdated there. The bot tries again by itself.';
      const lines = [failure.why, effect, cardText`Next: ${failure.next}`];
      await postOnce(parts, { key, card: { title: `Commands NOT registered on ${name}`, tone: 'warning', lines } });
      wasPosted = true;
    }
    await clock.wait(toMs(FIRST_RETRY_DELAYS[retries] ?? LATER_RETRY_DELAY), signal);
    if (!signal.aborted) failure = await tryToRegister(chat, parts);
  }
  if (wasPosted && !signal.aborted)
    await postOnce(parts, { key, card: { title: `Resolved: the commands are registered on ${name}`, tone: 'good' } });
}

/** The commands are those of all clusters, so only the first cluster that has a channel gets the notice. */
async function postOnce({ config, notices }: RegisteringParts, notice: Notice): Promise<void> {
  const cluster = Object.keys(config.clusters).find((name) => noticePlaces(config, name).length > 0);
  if (cluster !== undefined) await notices.post(cluster, notice);
}
