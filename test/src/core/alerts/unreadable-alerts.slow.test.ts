import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { NewsKind } from '../../../../src/core/alerts/news.ts';
import { openIncident } from '../../../../src/incidents/grouping/grouping.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

const kind = 'of-a-later-release' as NewsKind;

test('with damaged and unknown alerts and silences in the store, a lost node is posted, and people can clear them', async () => {
  const world = await openTestWorld({ watch: true, automations: [] });
  const { oscar } = world;
  await letTimePass(world, 20, 10);
  const now = world.clock.now();
  const news = { kind, severity: 'warning', cluster: 'off', incident: 'later/1', phase: 'opens', at: 1 } as const;
  const later = { ...openIncident([], { ...news, ...worded('Something NEW') }, now), id: 'aaaaa' };
  const alerts = {
    aaaaa: JSON.stringify(later),
    bbbbb: '{"id":"bb',
    ccccc: JSON.stringify({ ...later, news: [null] }),
  };
  const silence = { cluster: 'off', node: 'ovh2', reason: 'work', by: 'oscar' };
  const silences = {
    s1111111: JSON.stringify({ ...silence, id: 's1111111', kind }),
    s2222222: JSON.stringify({ ...silence, id: 's2222222', onlyOnSundays: true }),
    s3333333: '{"id',
    s4444444: 'null',
  };
  await world.restart(() => {
    using db = new DatabaseSync('file' in world.config.store ? world.config.store.file : '');
    for (const [id, json] of Object.entries(alerts))
      db.prepare("insert into incidents values (?, 'off', 'open', ?, ?, ?)").run(id, now, now, json);
    for (const [id, json] of Object.entries(silences))
      db.prepare("insert into books values ('silences', ?, ?, 'r', ?)").run(id, json, now);
    db.exec("update watch_memory set untaken_json = '[{'");
  });
  await letTimePass(world, 2);
  await world.simulator.unplug('ovh2');
  await letTimePass(world, 3);

  await oscar.reads('ovh2', 'Failover');
  await oscar.says('alert list');
  await oscar.reads('Something NEW', 'Alert bbbbb cannot be read', 'Alert ccccc cannot be read', 'it hides nothing');
  await oscar.says('alert unsilence s2222222');
  await oscar.runsIt('end the silence');
  await world.becomes('done', 'alert unsilence');
  for (const id of ['aaaaa', 'bbbbb']) {
    await oscar.says(`alert silence id:${id} reason:checked`);
    await oscar.runsIt('needed: close');
    await world.becomes('done', 'alert silence');
    await letTimePass(world, 1);
    expect(await world.store.incident(id)).toMatchObject({ state: 'resolved' });
  }
  expect(await world.store.incident('ccccc')).toMatchObject({ state: 'open' });
  expect(world.logged.filter((line) => /TypeError|SyntaxError|BROKEN/.test(line))).toEqual([]);
});
