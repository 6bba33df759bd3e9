import { expect, test } from 'vitest';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { sitePolicy } from '../site-policy.ts';
import { addSnapshot, openWithRollback, openWithSnapshot } from './snapshot-world.ts';

test('who may not see the guest learns nothing of its snapshots', async () => {
  const world = await openWithSnapshot();
  await world.mallory.says('snapshot list 120');
  await world.mallory.reads('snapshot.list');
  expect(world.mallory.sees().join('\n')).not.toContain('before');
});

test('a guest that policy hides shows no snapshots, neither in answers nor while typing', async () => {
  const rule = `@id("house.dev") forbid (principal, action == Action::"guest.see", resource is Guest)
when { resource.tags.contains("dev") } unless { principal in Role::"admin" };`;
  const world = await openWithRollback({ config: sitePolicy(rule) });
  addSnapshot(world, 120, 'secretname', 5);
  for (const line of ['snapshot list 120', 'snapshot delete 120 secretname']) {
    const before = world.oscar.sees().length;
    await world.oscar.says(line);
    await world.slack.waitFor(() => world.oscar.sees().length > before, 'an answer');
    await world.oscar.reads('No guest with the number 120 was found');
  }
  const asked = { command: 'snapshot delete', option: 'snapshot', typed: '', options: { vmid: '120' }, limit: 9 };
  const place = { platform: 'slack', channel: OPS } as const;
  const complete = (id: string) =>
    world.bot.receiver.complete({ ...asked, place, actor: { platform: 'slack', id, name: id } });
  expect(await complete(PEOPLE.oscar.slack)).toEqual([]);
  expect(await complete(PEOPLE.alice.slack)).toEqual([{ label: 'secretname', value: 'secretname' }]);
});

test('names complete from the guest that was named before', async () => {
  const world = await openWithSnapshot();
  addSnapshot(world, 120, 'later', 4);
  const values = async (options: Record<string, string>) => {
    const actor = { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' } as const;
    const place = { platform: 'slack', channel: OPS } as const;
    const asked = { command: 'snapshot delete', option: 'snapshot', typed: '', limit: 10 };
    return (await world.bot.receiver.complete({ ...asked, options, actor, place })).map(({ value }) => value);
  };
  expect(await values({ vmid: '120' })).toEqual(['later', 'before']);
  expect(await values({})).toEqual([]);
  expect(await values({ vmid: '999' })).toEqual([]);
});
