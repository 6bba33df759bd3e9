import { expect, test } from 'vitest';
import { withSightings } from '../../../src/access/sightings.ts';
import type { CtUser, NodeReader } from '../../../src/core/node-program/nodes.ts';

const account = (name: string, keys = 1, ours = false) =>
  ({
    name,
    ours,
    keys: Array.from({ length: keys }, (_, line) => ({ line, comment: 'x'.repeat(200) })),
  }) as unknown as CtUser;

function site(users: CtUser[]) {
  const state = { now: 1000, writes: 0, isFull: false, logged: [] as number[], settings: new Map<string, string>() };
  const store = {
    setting: async (name: string) => state.settings.get(name),
    forgetSetting: async (name: string) => void state.settings.delete(name),
    async saveSetting(name: string, value: string) {
      if (state.isFull) throw new Error('disk full');
      state.writes += 1;
      state.settings.set(name, value);
    },
  };
  async function read() {
    state.now += 5;
    return users;
  }
  const nodes = { users: read, accounts: async () => ({ users: await read() }) } as unknown as NodeReader;
  const parts = { store, clock: { now: () => state.now }, log: { warn: () => void state.logged.push(1) } };
  return { state, start: () => withSightings(nodes, 'off', parts) };
}

test('every read leaves a sighting of its start, which outlives a restart until it is forgotten', async () => {
  const users = [account('root')];
  const { start } = site(users);
  const nodes = start();
  await nodes.users('a', 104);
  await nodes.accounts('a', 105);
  expect([...(await start().sightings!.all())]).toEqual([
    [104, { at: 1000, users }],
    [105, { at: 1005, users }],
  ]);
  await nodes.sightings!.forget(104);
  expect([...(await start().sightings!.all()).keys()]).toEqual([105]);
});

test('the same accounts are stored again only after an hour', async () => {
  const { state, start } = site([account('root')]);
  const nodes = start();
  await nodes.users('a', 104);
  state.writes = 0;
  await nodes.users('a', 104);
  expect(state.writes).toBe(0);
  state.now += 3_600_000;
  await nodes.users('a', 104);
  expect(state.writes).toBe(1);
});

test('a guest cannot make its sighting large, or push the bot’s accounts out of it', async () => {
  const users = [...Array.from({ length: 50 }, (_, n) => account(`u${n}`, 500)), account('dana', 500, true)];
  const { state, start } = site(users);
  expect(await start().users('a', 104)).toBe(users);
  expect(state.settings.get('sightings/off/104')!.length).toBeLessThan(101_000);
  expect((await start().sightings!.all()).get(104)!.users[0]!.name).toBe('dana');
});

test('a failed write is logged, and does not fail the read', async () => {
  const { state, start } = site([account('root')]);
  state.isFull = true;
  expect([(await start().users('a', 104)).length, state.logged.length]).toEqual([1, 1]);
});
