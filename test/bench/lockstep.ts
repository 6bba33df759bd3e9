import { setTimeout as sleep } from 'node:timers/promises';
import { ApiRouter } from '../../adapters/simulator/api/router.ts';
import { startDemo } from '../../src/cli/demo.ts';
import type { Chat, ChatListener } from '../../src/core/chat/chat.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { OPS } from './bots.ts';

/**
 * Counts the round trips of a card in the default demo, whatever the load of the machine. The simulator holds every
 * answer until the bot has nothing left to do, and then gives all at once: `node test/bench/lockstep.ts "backup list"`.
 * The bot is in its first minute, when it remembers least.
 */

const WARM_UP_MS = 8000;
/** The bot is idle after so many pauses in a row without a question, in each of which it used hardly any CPU. */
const QUIET_PAUSES = 10;
const PAUSE_MS = 4;
const QUIET_CPU_MICROSECONDS = 1500;

const started = Promise.withResolvers<ChatListener>();
let title: string | undefined;
const chat: Chat = {
  platform: 'slack',
  start: async (listener) => started.resolve(listener),
  async post(_, card) {
    if (/^(Approval|Confirm)/.test(card.title)) title ??= card.title;
    return { platform: 'slack', channel: OPS, message: '1' };
  },
  update: async () => undefined,
  groupsOf: async () => [],
  lastKnownGroupsOf: () => [],
  stop: async () => undefined,
};
const slackIdOf = (person: string) => `U${person.toUpperCase().padStart(8, '0')}`;
const { bot, stop, store } = await startDemo({
  otherChats: {
    chats: [chat],
    settings: { limits: UNLIMITED },
    cluster: { channels: ['ops', OPS] },
    accountsOf: (person) => ({ slack: slackIdOf(person) }),
  },
});
await sleep(WARM_UP_MS);
await bot.poller.stop();
await bot.schedules.stop();

let held: { readonly path: string; release(): void }[] | undefined;
const { answer } = ApiRouter.prototype;
ApiRouter.prototype.answer = async function (...question) {
  await new Promise<void>((release) => (held ? held.push({ path: question[2], release }) : release()));
  return answer.apply(this, question);
};

async function ask(text: string): Promise<void> {
  await (await started.promise).command({
    actor: { platform: 'slack', id: slackIdOf('alice'), name: 'alice' },
    place: { platform: 'slack', channel: OPS },
    delivery: crypto.randomUUID(),
    input: { text },
    async reply(card) {
      if (!card.title.startsWith('Waiting for')) title ??= card.title;
      return undefined;
    },
  });
  for (const { id } of await store.requests({ states: ['waiting'] })) await bot.requests.cancel(id, 'alice');
}

async function untilIdle(): Promise<void> {
  for (let quiet = 0; quiet < QUIET_PAUSES; ) {
    const [questions, before] = [held?.length, process.cpuUsage()];
    await sleep(PAUSE_MS);
    const { system, user } = process.cpuUsage(before);
    quiet = held?.length === questions && system + user < QUIET_CPU_MICROSECONDS ? quiet + 1 : 0;
  }
}

for (const line of process.argv.slice(2)) {
  // The first time loads the code, and opens the connections.
  await ask(line);
  await untilIdle();
  [held, title] = [[], undefined];
  const asking = ask(line);
  const trips: string[] = [];
  for (await untilIdle(); title === undefined; await untilIdle()) {
    const questions = held.splice(0);
    if (questions.length > 0) trips.push(questions.map(({ path }) => path).join(' '));
    for (const { release } of questions) release();
  }
  for (const { release } of held) release();
  held = undefined;
  await asking;
  process.stdout.write(`${line}: ${trips.length} round trips to “${title}”\n`);
  for (const [index, trip] of trips.entries()) process.stdout.write(`  ${index + 1}. ${trip}\n`);
}
await stop();
