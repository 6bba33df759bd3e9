import { expect, test } from 'vitest';
import { SitesDriver } from './sites-driver.ts';

test('a site of the proxy blames the network only where the guest runs, and that of the proxy where it reaches nobody', () => {
  const web = new SitesDriver().fails('shop', 'unreachable');
  web.minutes(3);
  expect(web.card).toContain('Next: check the network and the firewall between the proxy and 102 shop.');
  const all = new SitesDriver().fails('shop', 'unreachable').fails('wiki', 'unreachable').fails('docs', 'unreachable');
  expect(all.minutes(4)).toEqual(['3 sites DOWN: the proxy cannot reach what is behind it']);
});

test('an address of the config that is also a site of the proxy tells the way to the proxy from the site itself', () => {
  const web = new SitesDriver();
  web.addresses['public'] = { address: 'https://shop', failure: 'unresolved' };
  web.minutes(3);
  expect(web.card).toContain('Inside the proxy the site answers, so the way from the bot to the proxy fails.');
  const both = new SitesDriver().fails('shop', 'refused');
  both.addresses['public'] = { address: 'https://shop', status: 502 };
  expect(both.minutes(4)).toEqual(['Site DOWN: shop']);
});

test('an address of the config that fails with all the others names the network of the bot', () => {
  const web = new SitesDriver();
  for (const name of ['a', 'b', 'c']) web.addresses[name] = { address: `https://${name}`, failure: 'silent' };
  web.minutes(3);
  expect(web.news.map(({ cause }) => cause)).toEqual(Array(3).fill('web/addresses'));
});
