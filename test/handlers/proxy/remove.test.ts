import { expect, test } from 'vitest';
import { type Around, goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, type Seen, site } from './fake-sites.ts';

const remove = (seen: Seen, world = fourNodes()) =>
  planOf('proxy remove', { domain: 'wiki.example.org' }, world, around(seen));

test('proxy remove plans to remove just the site that was published', async () => {
  const plan = await remove({ sites: [site] });
  const { text, file } = goldenPlan('proxy remove', plan);
  await expect(text).toMatchFileSnapshot(file);
});

test('proxy remove says that a change by hand is lost, and is about the proxy once the guest is gone', async () => {
  const plan = await remove({ sites: [{ ...site, guest: 199, edited: true }] });
  expect(plan.risks.map(({ code }) => code)).toEqual(['edited-by-hand']);
  expect(plan.target.id).toBe('117');
});

test('proxy remove refuses what others made, what is not there, and what belongs to a guest that the asker may not see', async () => {
  const remains = (seen: Seen, more: Around = {}) =>
    refusalOf('proxy remove', { domain: 'wiki.example.org' }, fourNodes(), { ...around(seen), ...more });
  const names = [{ name: 'wiki.example.org', file: '/etc/nginx/conf.d/wiki.conf' }];
  expect(await remains({ names })).toMatchObject({
    why: 'The site is in /etc/nginx/conf.d/wiki.conf, which Bascule did not make',
  });
  const none = { why: 'There is no such web site that you may remove' };
  expect(await remains({})).toMatchObject(none);
  expect(await remains({ sites: [site] }, { sees: (vmid) => vmid !== 103 })).toMatchObject(none);
});
