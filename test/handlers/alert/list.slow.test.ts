import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { MINUTE, news, open } from '../../src/incidents/news-world.ts';

test('alert list begins with the worst and points to it, also behind more than fifty newer ones', async () => {
  const { world, take, lost } = await open();
  await take(lost());
  world.clock.passes(MINUTE);
  const failing = (n: number) =>
    news({ kind: 'ha-move-failing', severity: 'warning', incident: `ha/ct:${n}/move`, text: `HA FAILS to move ${n}` });
  await take(...Array.from({ length: 55 }, (_, n) => failing(300 + n)));
  const all = await world.bot.incidents.list({ states: ['open'] });
  await world.vera.says('alert list');
  const list = await world.vera.reads('56 open problems');
  expect(list.split('\n')[1]).toContain(`${NODE_UNREACHABLE}: ovh2`);
  expect(list).toContain(`alert show id:${all.find(({ kind }) => kind === 'node-lost')!.id}`);
});
