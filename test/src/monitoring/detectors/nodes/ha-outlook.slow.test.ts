import { expect, test } from 'vitest';
import { goesOn, watched } from '../../polling/watched-world.ts';
import { story } from '../ha/ha-stories.ts';

test('what a reboot froze stays down, and nobody is promised a failover', () => {
  const { final } = story('a node does not come back from its reboot');
  const { text } = final.find(({ kind }) => kind === 'node-lost')!;
  expect(text).toContain('HA does not move 103 robotoff, 110 metabase until ovh2 is back');
  expect(text).not.toContain('HA will start');
});

test.each(['unplugged', 'cut off'])('the first alert of a node that is %s knows the rules of HA', async (how) => {
  const { world, news } = await watched();
  await goesOn(world, 30);
  if (how === 'unplugged') await world.simulator.unplug('ovh2');
  else world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
  await goesOn(world, 40);
  expect(JSON.stringify(news.find(({ kind }) => kind === 'node-lost'))).toContain('HA will');
  expect(JSON.stringify(news)).not.toContain('have not been read');
});
