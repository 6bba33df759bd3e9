import type { BasicParts } from '../config/basic-parts.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Chat, ChatListener, Platform } from '../core/chat/chat.ts';
import { isChatService } from '../core/chat/platforms.ts';
import { Failed, plainFailure } from '../core/failure.ts';
import { within } from '../core/waiting/within.ts';

/** Seconds to wait before each of the first retries, and before every later one. */
const FIRST_RETRY_DELAYS = [1, 2, 5, 15];
const LATER_RETRY_DELAY = 30;
/** A refused try may cost one of the 1,000 sessions a day that Discord allows. */
const DELAY_AFTER_REFUSAL = 5 * MINUTE;
/** The start waits no longer for a platform that hangs. */
const FIRST_TRY_MS = toMs(10);

export interface ConnectingParts extends Pick<BasicParts, 'chats' | 'clock' | 'log'> {
  readonly receiver: ChatListener;
  readonly signal: AbortSignal;
}

/**
 * Tries to connect each chat, and resolves the platforms that are not connected yet. Those are retried in the background
 * and leave the set when they connect: whatever one platform answers must stop neither the other nor monitoring.
 * Throws only if every platform rejects its credentials, since the bot would then never be heard.
 */
export async function connectChats(parts: ConnectingParts): Promise<ReadonlySet<Platform>> {
  const unconnected = new Set(parts.chats.map(({ platform }) => platform));
  const firstTries = parts.chats.map(async (chat) => {
    const failed = await tryToConnect(chat, parts);
    if (failed) void retryUntilConnected(chat, failed, parts, () => unconnected.delete(chat.platform));
    else unconnected.delete(chat.platform);
    return failed;
  });
  const failures = (await within(FIRST_TRY_MS, Promise.all(firstTries))) ?? [];
  if (failures[0] && failures.every(hasWrongCredentials)) throw failures[0];
  return unconnected;
}

/** Throws where {@link connectChats} would, but connects nothing. A platform that cannot be reached refuses nothing. */
export async function assertCredentials(chats: readonly Chat[]): Promise<void> {
  const tries = chats.map(async (chat) => chat.checkCredentials?.().catch((error: Error) => error));
  const failures = (await within(FIRST_TRY_MS, Promise.all(tries))) ?? [];
  if (failures[0] && failures.every(hasWrongCredentials)) throw failures[0];
}

async function tryToConnect(chat: Chat, { receiver }: ConnectingParts): Promise<Error | undefined> {
  try {
    await chat.start(receiver);
    return undefined;
  } catch (error) {
    // The demo's page is served by this process, so there is nobody to wait for.
    if (!isChatService(chat.platform)) throw error;
    return error instanceof Error ? error : new Error(String(error));
  }
}

async function retryUntilConnected(chat: Chat, first: Error, parts: ConnectingParts, onConnected: () => void) {
  const { clock, log, signal } = parts;
  const { platform } = chat;
  let failed: Error | undefined = first;
  for (let retries = 0; failed; retries += 1) {
    if (signal.aborted) return;
    const facts = { platform, error: failed instanceof Failed ? plainFailure(failed.failure) : String(failed) };
    if (hasWrongCredentials(failed))
      return log.error(facts, 'a chat platform refuses the bot and is not asked again; fix this and restart the bot');
    log.warn(facts, 'a chat platform cannot be reached; the bot tries again and posts its messages later');
    const isRefusal = failed instanceof Failed && failed.failure.kind !== 'unavailable';
    await clock.wait(
      toMs(FIRST_RETRY_DELAYS[retries] ?? (isRefusal ? DELAY_AFTER_REFUSAL : LATER_RETRY_DELAY)),
      signal,
    );
    if (!signal.aborted) failed = await tryToConnect(chat, parts);
  }
  onConnected();
  log.info({ platform }, 'the chat platform is connected again');
}

const hasWrongCredentials = (error: unknown): boolean =>
  error instanceof Failed && error.failure.reason === 'credentials';
