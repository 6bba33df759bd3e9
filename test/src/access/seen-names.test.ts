import { expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { People } from '../../../src/access/people.ts';
import { SeenNames } from '../../../src/access/seen-names.ts';
import { makeLog } from '../../../src/core/log.ts';

const config = {
  people: { alice: { name: 'Alice', slack: 'U0ALICE', roles: ['admin'] }, oscar: { slack: 'U0OSCAR', roles: [] } },
  roles: {},
  everyone: 'viewer',
} as never;

const nina = { platform: 'slack', id: 'U0NINA', name: 'nina' } as const;

test('who has roles from a group alone is called by the name of their platform, not by a number', async () => {
  const people = new People(config, []);
  expect(people.nameOf('slack:U0NINA')).toBe('slack:U0NINA');
  expect((await people.identify(nina)).person).toMatchObject({ id: 'slack:U0NINA', name: 'nina' });
  await people.identify({ platform: 'discord', id: '123456789012345678', name: 'Vera K.' });
  expect(people.nameOf('slack:U0NINA')).toBe('nina');
  expect(people.nameOf('discord:123456789012345678')).toBe('Vera K.');
  expect(people.find('<@U0NINA>', 'slack')).toEqual({ id: 'slack:U0NINA', name: 'nina' });
});

test('an event without a name does not take away the one that is known', async () => {
  const people = new People(config, []);
  await people.identify(nina);
  expect((await people.identify({ ...nina, name: nina.id })).person.name).toBe('nina');
  expect((await people.lookUp('slack:U0NINA', 'slack')).person.name).toBe('nina');
});

test('nobody passes for somebody else by calling themselves so', async () => {
  const people = new People(config, []);
  for (const name of ['Alice', 'ALICE', 'oscar']) {
    await people.identify({ platform: 'slack', id: 'U0MALLORY', name });
    expect(people.nameOf('slack:U0MALLORY')).toBe(`${name} (Slack #7d998d)`);
  }
  await people.identify(nina);
  await people.identify({ platform: 'discord', id: '42', name: 'Nina' });
  expect([people.nameOf('slack:U0NINA'), people.nameOf('discord:42')]).toEqual(['nina (Slack)', 'Nina (Discord)']);
  await people.identify({ platform: 'slack', id: 'U0OTHER', name: 'nina' });
  expect(people.nameOf('slack:U0NINA')).toBe('nina (Slack #3d85dc)');
  expect(people.nameOf('alice')).toBe('Alice');
});

test('names outlive a restart', async () => {
  const store = await openStore({ file: ':memory:' });
  const log = makeLog('silent');
  const before = new People(config, [], new SeenNames({ store, log }));
  await before.identify(nina);
  const names = new SeenNames({ store, log });
  await names.load();
  expect(new People(config, [], names).nameOf('slack:U0NINA')).toBe('nina');
  await store.close();
});
