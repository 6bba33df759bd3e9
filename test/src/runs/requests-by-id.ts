import { onTestFinished } from 'vitest';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { type Name, OPS, PEOPLE, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const ENDS: readonly string[] = ['done', 'failed', 'in-doubt'];

/** Opens a world whose requests are followed by their ids, so that several can be under way. */
export async function openRuns(options: WorldOptions = {}) {
  const world = await openTestWorld({ automations: [], ...options });
  onTestFinished(() => world.tasks.release());
  const stored = async (id: string) => (await world.store.request(id))!;
  const until = (id: string, what: string, holds: (request: RequestRecord) => boolean) =>
    world.slack.waitFor(async () => {
      const request = await stored(id);
      return holds(request) ? request : undefined;
    }, `request ${id} ${what}`);

  /** Resolves the id of the request that this command makes. */
  async function asks(text: string, who: Name = 'oscar'): Promise<string> {
    const newest = async () => (await world.store.requests({ limit: 1 }))[0]?.id;
    const before = await newest();
    await world[who].says(text);
    const isNew = async () => {
      const id = await newest();
      return id === before ? undefined : id;
    };
    const id = await world.slack.waitFor(isNew, `a request for ${text}`);
    await world[who].reads(id);
    return id;
  }

  /** Gives the one yes that its card asks for. */
  async function approves(id: string): Promise<string> {
    const { nina, oscar } = world;
    if (card(id).includes(APPROVAL_NEEDED)) await nina.clicks('Approve', id);
    else await oscar.runsIt(id);
    return id;
  }

  /** What the card of a request says now, and not that of another one that names it. */
  function card(id: string): string {
    const { slack } = world;
    const texts = slack.messages(OPS, { as: PEOPLE.oscar.slack }).map((message) => slack.visibleText(message));
    return texts.findLast((text) => text.includes(`${id} · `)) ?? '';
  }

  const sends = (call: string) => world.writes().filter((write) => write === call).length;

  /** Something happens right before a call of the bot is sent, when the last look is over. */
  function beforeCallOf(step: string, happens: () => void): void {
    const { store } = world;
    const write = store.writeStep.bind(store);
    store.writeStep = (row, audit) => {
      if (row.name === step && row.state === 'intent' && row.upid === undefined && row.sent === 1) happens();
      return write(row, audit);
    };
  }

  return {
    world,
    sends,
    beforeCallOf,
    asks,
    approves,
    card,
    until,
    begins: async (text: string) => approves(await asks(text)),
    /** Resolves the UPID of a step, once it has a task. */
    task: (id: string, step = 0) =>
      world.slack.waitFor(async () => (await world.store.steps(id))[step]?.upid, `the task of step ${step}`),
    /** Waits for its end, and until its card tells it. */
    async ends(id: string) {
      const request = await until(id, 'to end', ({ state }) => ENDS.includes(state));
      const isTold = () => !/^\S* ?(Running|Undoing|Stopping|Approv|Confirm)/.test(card(id));
      await world.slack.waitFor(isTold, `the last card of ${id}`);
      return { ...request, card: card(id) };
    },
  };
}
