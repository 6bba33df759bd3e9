import { describe, expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openWithStop, queueShutdown } from './waiting-requests.ts';

/** Votes, denials and time: what a crash, a long night or a race must not turn into a run. */

const MINUTES = 60_000;

/** The bot cannot count: Alice's vote is stored and nothing follows, as if it was killed right there. */
async function openWithUncountedVote(): Promise<World> {
  const world = await openWithStop();
  world.bot.requests.reassess = async () => undefined;
  await world.alice.clicks('Approve');
  await world.slack.waitFor(async () => (await world.request()).votes.length === 1, 'the vote');
  return world;
}

describe('a vote that was stored right before the bot died', () => {
  test('is counted at the next start, while it is fresh', async () => {
    const world = await openWithUncountedVote();
    await world.restart();
    await world.oscar.reads('CT 120 staging is stopped');
  });

  test('does not run hours later, when the request has long expired', async () => {
    const world = await openWithUncountedVote();
    await world.restart(() => world.clock.passes(600 * MINUTES));
    await world.becomes('expired');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('asks again when it is older than five minutes', async () => {
    const world = await openWithUncountedVote();
    await world.restart(() => world.clock.passes(20 * MINUTES));
    await world.oscar.seesRequest('stop CT 120', 'approved too long ago');
    expect(world.writes()).toEqual([]);
    await world.nina.clicks('Approve');
    await world.oscar.reads('CT 120 staging is stopped', 'approved by nina');
  });
});

test('a click after the hour is over counts for nothing, even before anybody has looked at the clock', async () => {
  const world = await openWithStop();
  world.bot.requests.expire = async () => undefined;
  world.clock.passes(61 * MINUTES);
  await world.alice.clicks('Approve');
  await world.alice.reads('Not counted: the request is expired');
  await world.settled();
  expect(world.writes()).toEqual([]);
  expect((await world.request()).state).toBe('expired');
});

test('approved, but its guest stays held: after five minutes it asks again, and in the end it expires', async () => {
  const world = await openTestWorld();
  await queueShutdown(world);
  world.clock.passes(6 * MINUTES);
  await world.oscar.seesRequest('shut down CT 120', 'approved too long ago');
  world.clock.passes(60 * MINUTES);
  await world.becomes('expired', 'ct shutdown');
});

describe('a denial', () => {
  test('holds when the bot dies right after it was stored', async () => {
    const world = await openWithStop();
    const { alice, nina, store } = world;
    const vote = store.vote.bind(store);
    store.vote = async (...given) => {
      await vote(...given);
      throw new Error('killed');
    };
    await alice.denies();
    await alice.reads('Not finished: an error in Bascule');
    await world.restart();
    await nina.clicks('Approve');
    await world.becomes('denied');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('that came first wins over an approval that is being counted', async () => {
    const world = await openWithStop();
    const { alice, nina, store } = world;
    const move = store.changeRequestState.bind(store);
    let approved: Promise<unknown> | undefined;
    // Nina approves in the moment between Alice's denial and what follows from it.
    store.changeRequestState = async (...given) => {
      if (given[2] === 'denied' && !approved) {
        approved = nina.clicks('Approve');
        await approved;
        await world.slack.waitFor(async () => (await world.request()).state !== 'waiting', 'the approval');
      }
      return move(...given);
    };
    await alice.denies();
    await world.becomes('denied');
    await world.settled();
    expect(world.writes()).toEqual([]);
    const { id } = await world.request();
    expect((await world.store.auditOf(id)).filter(({ kind }) => kind === 'outcome')).toHaveLength(1);
  });
});

test('the audit of a click names the policies that let it count', async () => {
  const world = await openWithStop();
  const { oscar, alice } = world;
  await alice.clicks('Approve');
  await oscar.reads('CT 120 staging is stopped');
  await oscar.says('ct start 120');
  await oscar.cancels('start CT 120');
  await oscar.reads('Cancelled by oscar');
  const entries = await world.store.auditFrom(0, 500);
  expect(entries.find(({ kind }) => kind === 'vote')?.body['policies']).toEqual(['common.operator.decides']);
  const withdrawn = entries.find(({ body }) => body['state'] === 'withdrawn')?.body['policies'];
  expect(withdrawn).toContain('common.requester.stops');
});

test('a restart with a card waiting: it can still be approved, and its buttons still count', async () => {
  const world = await openWithStop();
  await world.restart();
  await world.alice.clicks('Approve');
  await world.oscar.reads('CT 120 staging is stopped on ovh4', 'approved by alice');
});
