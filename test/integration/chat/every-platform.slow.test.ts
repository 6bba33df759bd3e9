import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { CAN_APPROVE_UNTIL, QUORUM_OK, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { openPlatformWorld, PLATFORMS, type PlatformWorld } from '../../support/fakes/platform-world.ts';

const named = (simulator: Simulator, hostname: string) =>
  [...simulator.world.state.guests.values()].filter((guest) => guest.config['hostname'] === hostname);

describe.each(Object.keys(PLATFORMS))('over %s', (name) => {
  let world: PlatformWorld;
  beforeEach(async () => {
    world = await openPlatformWorld(name);
  });
  afterEach(() => world?.close());

  test('a container is asked for, planned, approved by somebody else and made once', async () => {
    const { bot, find, reads, simulator, store, wire } = world;
    const { driver } = wire;
    await driver.says('bob', 'ct create hostname:wirebot node:ovh1');
    const plan = await reads('alice', 'wirebot', CAN_APPROVE_UNTIL);
    expect(plan).toMatch(/8 GiB disk, 10\.1\.0\.\d+/);
    expect(plan).toContain('ovh1');
    await reads('bob', CAN_APPROVE_UNTIL);

    await driver.clicks('bob', 'Approve');
    await reads('bob', 'someone else has to approve it');
    expect(find('alice', 'someone else has to approve it')).toBeUndefined();
    expect(named(simulator, 'wirebot')).toEqual([]);
    expect(simulator.effects.all).toEqual([]);

    await driver.clicks('alice', 'Approve');
    await reads('bob', 'wirebot', 'approved by Alice', 'runs');
    await reads('alice', 'wirebot', 'approved by Alice', 'runs');
    await bot.runner.settled();
    await bot.outbox.settled();

    const [ct, ...others] = named(simulator, 'wirebot');
    expect(others).toEqual([]);
    expect(ct).toMatchObject({ node: 'ovh1', running: true });
    const [request, ...more] = await store.requests({});
    expect(more).toEqual([]);
    expect(request).toMatchObject({ state: 'done', requester: 'bob', votes: [{ person: 'alice', kind: 'approve' }] });
    expect(request!.place).toEqual(driver.place);
    // One message for the request from the first plan to the result; its thread notifies Bob of the end.
    // Discord's driver reads no threads, and the page has no mentions.
    for (const who of ['alice', 'bob'] as const) {
      const cards = () => driver.seen(who).filter((text) => text.includes(`${request!.id} · off · asked by Bob`));
      await expect.poll(cards).toHaveLength(name === 'Discord' ? 1 : 2);
    }
    expect([...new Set(driver.live())]).toEqual(name.includes('Slack') ? [`@${request!.actor.id}`] : []);
    expect(await store.brokenLink()).toBeUndefined();
    const told = (await store.auditOf(request!.id)).map((entry) => entry.kind);
    for (const kind of ['request', 'plan', 'verdict', 'vote', 'approved', 'intent', 'result', 'outcome'])
      expect(told).toContain(kind);
  });

  test('a question is answered where it was asked, a mistake only to the one who made it', async () => {
    const { find, reads, simulator, store, wire } = world;
    const { driver } = wire;
    await driver.says('alice', 'quorum');
    await reads('alice', `${QUORUM_OK}, can lose 1 more node: cluster off`);
    await reads('bob', `${QUORUM_OK}, can lose 1 more node: cluster off`);
    await driver.says('bob', 'ct start vmid:no/such');
    await reads('bob', `ct start ${WAS_NOT_RUN}`, 'vmid');
    await driver.says('bob', 'whoami');
    await reads('bob', 'operator');
    await driver.says('bob', 'approval show id:zzzzzzzz');
    await reads('bob', `Next: ${name === 'Discord' ? '/' : '/pve '}approval list shows the open ones`);
    expect(find('alice', `ct start ${WAS_NOT_RUN}`)).toBeUndefined();
    expect(await store.requests({})).toEqual([]);
    expect(simulator.effects.all).toEqual([]);
  });
});
