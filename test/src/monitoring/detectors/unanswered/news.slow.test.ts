import { expect, test } from 'vitest';
import { behaveAsReleased } from '../../../../support/released-program.ts';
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

test('refused node programs get one alert within two minutes, which ends with the last update', async () => {
  const { world } = await watched({ automations: [], ssh: true });
  const programs = ['ovh1', 'ovh3'].map((node) => world.simulator.nodeProgram(node));
  const { version, sha256 } = programs[0]!;
  await world.restart(async () => {
    for (const program of programs) Object.assign(program, { version: '1.17.0', sha256: 'a'.repeat(64) });
    behaveAsReleased(world.simulator.nodeProgram('ovh2'));
  });
  await goesOn(world, 120);
  const card = await world.alice.reads('refuses the node program on ovh1, ovh3', 'bascule node update ovh1 ovh3');
  expect(card).toMatch(/cannot recover guests.*version 1\.17\.0/s);
  expect(card).not.toMatch(/NOT MONITORED|changed/);

  Object.assign(programs[0]!, { version, sha256 });
  await goesOn(world, 18 * 60);
  await world.alice.reads('refuses the node program on ovh3', 'bascule node update ovh3');
  Object.assign(programs[1]!, { version, sha256 });
  await goesOn(world, 120);
  await world.alice.reads('The bot accepts the node program on ovh3 again');
  expect(world.alice.sees().join('\n')).not.toContain('NOT MONITORED');
  const gaps = (await world.store.incidents({})).filter(({ news }) => news[0]?.kind === 'not-monitored');
  expect(gaps).toHaveLength(1);
});
