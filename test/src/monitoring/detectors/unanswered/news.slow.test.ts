import { expect, test } from 'vitest';
import { goesOn, watched } from '../../polling/watched-world.ts';

test('a node whose pvestatd hangs is posted once, and no list is green over it', async () => {
  const { world, news } = await watched({ automations: [] });
  await goesOn(world, 20);
  world.simulator.world.node('ovh2').hasNoReports = true;
  await goesOn(world, 420);
  await world.alice.reads('NOT MONITORED: guests and storages on ovh2', '103 nutrition', 'restart pvestatd');
  const since = new Date(news.find(({ kind }) => kind === 'not-monitored')!.startedAt! * 1000).toISOString();
  expect(await world.alice.reads('NOT MONITORED')).toMatch(new RegExp(`since \\D*\\d+${since.slice(13, 16)}`));
  await world.alice.says('cluster status');
  const status = await world.alice.reads('4 of 4 nodes up, 1 NOT REPORTING', 'unknown (not reported)');
  expect(status).not.toContain('unreachable');
  await world.alice.says('node list');
  await world.alice.reads('4 nodes up, NOT REPORTING: ovh2');
  await world.alice.says('system list');
  await world.alice.reads('Nodes:', 'NOT MONITORED');
  world.simulator.world.node('ovh2').hasNoReports = false;
  await goesOn(world, 70);
  await world.alice.reads('Resolved: Monitored again: guests and storages on ovh2');
  const kinds = news.map(({ kind }) => kind).filter((kind) => /monitored|^(guest|storage|node|host)-/.test(kind));
  expect(kinds).toEqual(['not-monitored', 'monitored-again']);
});
