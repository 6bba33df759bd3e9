import {
  Client,
  DiscordAPIError,
  DiscordjsErrorCodes,
  Events,
  GatewayCloseCodes,
  GatewayDispatchEvents,
  type GatewayGuildCreateDispatchData,
  type GatewayGuildDeleteDispatchData,
  GatewayIntentBits,
  type GatewayReadyDispatchData,
  Options,
  Partials,
  type REST,
  Routes,
} from 'discord.js';
import { RECONNECT_GRACE_MS } from '../../src/core/chat/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, type Failure, failure, plainFailure } from '../../src/core/failure.ts';
import { describeConnectionError, explainConnectionError } from '../../src/core/network/explain.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { within } from '../../src/core/waiting/within.ts';
import { failedFromDiscordError, networkCode } from './errors.ts';
import type { createIdentifyThrottler } from './identify-throttler.ts';
import { inviteUrl } from './invitation.ts';
import type { DiscordLog } from './log.ts';
import { restOptions } from './rest.ts';
import { buildShards } from './shards.ts';

/** The gateway is the WebSocket over which Discord sends commands and clicks. */

const NOT_CONNECTED = 'Discord was not connected';
const NOTHING_ARRIVES = 'Discord sends no commands and clicks any more';
const READY_WITHIN_MS = 30_000;

const NO_ANSWER = failure('unavailable', {
  what: NOT_CONNECTED,
  why: 'Discord did not answer within 30 s',
  next: 'status: https://discordstatus.com',
});

const unusableAnswer = (detail: string) =>
  new Failed({ ...NO_ANSWER, why: `Discord, or a proxy on the way, gave an unexpected answer (${detail})` });

const STILL_DISCONNECTED = failure('unavailable', {
  what: NOTHING_ARRIVES,
  why: 'the connection to its gateway is cut',
  next: 'check the way to Discord, and https://discordstatus.com. The bot keeps trying',
});

/** Interactions carry all that we need, and roles are asked for each time, so these caches would only take memory. */
const WITHOUT_CACHES = Options.cacheWithLimits({
  ApplicationCommandManager: 0,
  GuildMemberManager: 0,
  MessageManager: 0,
  ReactionManager: 0,
  ThreadManager: 0,
  ThreadMemberManager: 0,
  UserManager: 0,
});

export function createGatewayClient(
  apiUrl: string,
  identifyThrottler: ReturnType<typeof createIdentifyThrottler>,
  ended: AbortSignal,
): Client {
  return new Client({
    // Interactions need no intent. This one reports that the bot was removed from its server.
    intents: [GatewayIntentBits.Guilds],
    // With this, an interaction also has its channel when that is not cached, such as a private or archived thread.
    partials: [Partials.Channel],
    // discord.js holds interactions back until it is ready, and we need nothing of the server that it would wait for.
    waitGuildTimeout: 0,
    allowedMentions: { parse: [] },
    makeCache: WITHOUT_CACHES,
    rest: restOptions(apiUrl),
    ws: { buildIdentifyThrottler: () => identifyThrottler, buildStrategy: (manager) => buildShards(manager, ended) },
  });
}

/**
 * Logs in and resolves once the client is ready; throws Failed with what to do. Afterwards discord.js keeps the
 * connection: it resumes after op 7, op 9 and dropped sockets, and Discord replays the interactions that were missed.
 */
export async function connectGateway(client: Client, botToken: string, guildId: string, clock: Clock): Promise<void> {
  const ready = new Promise<Client<true>>((resolve) => client.once(Events.ClientReady, resolve));
  const refused = new Promise<Failure>((resolve) =>
    client.once(Events.ShardDisconnect, ({ code }) => resolve(closedWith(code))),
  );
  const blocked = new Promise<Failure>((resolve) =>
    client.on(Events.ShardError, (error) => {
      const why = blockedGateway(error, NOT_CONNECTED);
      if (why) resolve(why);
    }),
  );
  // discord.js takes every 401 for a wrong token, even the login page of a proxy.
  let isFromDiscord = false;
  client.rest.on('response', (_, { headers }) => {
    isFromDiscord = headers.get('content-type')?.includes('json') === true;
  });
  try {
    const loggedIn = client.login(botToken).then(() => ready);
    const outcome = (await within(READY_WITHIN_MS, Promise.race([loggedIn, refused, blocked]), clock)) ?? NO_ANSWER;
    if (!(outcome instanceof Client)) throw new Failed(outcome);
    if (!outcome.guilds.cache.has(guildId))
      throw new Failed(notAMember(outcome.application.id, guildId, NOT_CONNECTED));
  } catch (error) {
    if (isBadToken(error)) throw isFromDiscord ? new Failed(badToken(NOT_CONNECTED)) : unusableAnswer('HTTP 401');
    const failed = failedFromDiscordError(error, NOT_CONNECTED);
    if (failed.failure.kind !== 'internal') throw failed;
    // Only the status is quoted, since the message of an error may hold an address.
    const status = /Unexpected server response: (\d+)/.exec(String(error))?.[1];
    throw unusableAnswer(status ? `HTTP ${status}` : networkCode(error));
  }
}

/** The result is undefined unless the proxy or a certificate keeps the connection from being made. */
function blockedGateway(error: Error, what: string): Failure | undefined {
  const problem = explainConnectionError(error);
  return (
    problem && failure('unavailable', { what, why: `its gateway was not reached: ${problem.why}`, next: problem.next })
  );
}

function notAMember(application: string, guildId: string, what: string): Failure {
  return failure('not-found', {
    what,
    why: `the bot is not a member of the server ${guildId}`,
    next: `invite it: ${inviteUrl(application)}`,
  });
}

/** Calls `onChange` with the reason when somebody removes the bot from its server, and without one when it is back. */
export function watchMembership(
  client: Client,
  guildId: string,
  log: DiscordLog,
  onChange: (why: Failure | undefined) => void,
): void {
  let application = '';
  let wasMember = true;

  function observe(isMember: boolean): void {
    if (isMember === wasMember) return;
    wasMember = isMember;
    if (isMember) {
      log({ level: 'info', says: 'the bot is on its Discord server again' });
      onChange(undefined);
      return;
    }
    const why = notAMember(application, guildId, NOTHING_ARRIVES);
    log({ level: 'error', says: 'the bot was removed from its Discord server', next: plainFailure(why).next });
    onChange(why);
  }

  // A removal during a cut connection shows only in the next READY, for which discord.js has no event of its own.
  client.ws.on(GatewayDispatchEvents.Ready, (ready: GatewayReadyDispatchData) => {
    // The first READY is judged by `connect`.
    if (application !== '') observe(ready.guilds.some(({ id }) => id === guildId));
    application = ready.application.id;
  });
  client.ws.on(GatewayDispatchEvents.GuildCreate, ({ id }: GatewayGuildCreateDispatchData) => {
    if (id === guildId) observe(true);
  });
  client.ws.on(GatewayDispatchEvents.GuildDelete, ({ id, unavailable }: GatewayGuildDeleteDispatchData) => {
    // A server that is `unavailable` only has an outage.
    if (id === guildId && !unavailable) observe(false);
  });
}

export async function checkBotToken(rest: REST): Promise<void> {
  try {
    await rest.get(Routes.user('@me'));
  } catch (error) {
    // The login page of a proxy has that status too, but not Discord's JSON.
    const isRefused = error instanceof DiscordAPIError && error.status === 401 && 'message' in error.rawError;
    throw isRefused ? new Failed(badToken(NOT_CONNECTED)) : failedFromDiscordError(error, NOT_CONNECTED);
  }
}

function isBadToken(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === DiscordjsErrorCodes.TokenInvalid;
}

const badToken = (what: string): Failure =>
  failure('refused', {
    what,
    reason: 'credentials',
    why: 'Discord does not know this bot token',
    next: cardText`make a new one: Developer Portal, Bot, Reset Token. Then enter it: ${asCode('bascule init --replace discord.botToken')}`,
  });

/**
 * Explains the six close codes after which Discord wants no new try (docs, "Gateway Close Event Codes"). discord.js gives
 * up after these, and reconnects after every other one.
 */
function closedWith(code: number, what = NOT_CONNECTED): Failure {
  if (code === GatewayCloseCodes.AuthenticationFailed) return badToken(what);
  if (code === GatewayCloseCodes.DisallowedIntents) {
    return failure('refused', {
      what,
      why: 'Discord refuses the intents that the bot needs (4014)',
      next: 'turn them on: Developer Portal, Bot, Privileged Gateway Intents. Then restart the bot',
    });
  }
  const why = `${CLOSE_REASONS[code] ?? 'Discord closed the connection'} (${code})`;
  return failure('refused', { what, why, next: 'install the newest release and restart the bot' });
}

const CLOSE_REASONS: Readonly<Record<number, string>> = {
  [GatewayCloseCodes.InvalidShard]: 'Discord refuses the shard that the bot asked for',
  [GatewayCloseCodes.ShardingRequired]: 'this bot is on too many servers for one connection',
  [GatewayCloseCodes.InvalidAPIVersion]: 'Discord no longer speaks the version of its API that this release uses',
  [GatewayCloseCodes.InvalidIntents]: 'Discord does not know the intents that the bot asks for',
};

/**
 * Logs what happens to the connection; without listeners an `error` event would end the process. The returned function
 * says why no command or click arrives: Discord has ended the connection for good, or it stays cut.
 */
export function watchConnection(client: Client, log: DiscordLog, clock: Clock): () => Failure | undefined {
  let cutAt: number | undefined;
  let ended: Failure | undefined;
  let blocked: Failure | undefined;

  const logError = (says: string) => (error: Error) =>
    log({ level: 'warn', says, reason: describeConnectionError(error) ?? networkCode(error) });
  function noteReconnect(says: string, facts: object): void {
    if (cutAt !== undefined) log({ level: 'info', says, ...facts });
    cutAt = undefined;
    blocked = undefined;
  }

  client.on(Events.Error, logError('discord.js reports an error'));
  client.on(Events.ShardError, logError('the connection to Discord failed'));
  client.on(Events.ShardError, (error) => {
    blocked = blockedGateway(error, NOTHING_ARRIVES);
  });
  // discord.js tries again every half second and says so each time; one line for each outage is enough.
  client.on(Events.ShardReconnecting, () => {
    if (cutAt === undefined) log({ level: 'warn', says: 'the connection to Discord is cut; reconnecting' });
    cutAt ??= clock.now();
  });
  client.on(Events.ShardResume, (_, replayed) => noteReconnect('the Discord session was resumed', { replayed }));
  client.on(Events.ShardReady, () => noteReconnect('Discord has given a new session', {}));
  client.on(Events.ShardDisconnect, ({ code }) => {
    ended = closedWith(code, NOTHING_ARRIVES);
    const says = 'Discord ended the connection for good: commands and buttons there no longer work';
    log({ level: 'error', says, code, reason: ended.why, next: plainFailure(ended).next });
  });

  return () => {
    if (ended) return ended;
    if (cutAt !== undefined && clock.now() - cutAt >= RECONNECT_GRACE_MS) return blocked ?? STILL_DISCONNECTED;
    return undefined;
  };
}
