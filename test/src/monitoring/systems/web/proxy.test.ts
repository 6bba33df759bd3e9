import { expect, test } from 'vitest';
import { SitesDriver } from './sites-driver.ts';

const refusing = { status: undefined, certificate: undefined, failure: 'refused' };

test('the proxy without nginx is one alert, which ends no other', () => {
  const web = new SitesDriver().fails('shop', 'refused');
  web.minutes(3);
  Object.assign(web.sites, { wiki: refusing, docs: refusing, shop: refusing });
  web.proxy = { runs: false };
  expect(web.minutes(5)).toEqual(['Proxy DOWN: 101 proxy, with all its sites']);
  expect(web.card).toMatchInlineSnapshot(`
      "Proxy DOWN: 101 proxy, with all its sites
      nginx does not run.
      Sites: docs, shop, wiki
      Next: test the configuration of nginx, then restart it. Run on ovh1:
      pct exec 101 -- nginx -t
      pct exec 101 -- systemctl restart nginx"
    `);
  Object.assign(web.sites, { wiki: {}, docs: {} });
  web.fails('shop', 'refused').proxy = {};
  expect(web.minutes(7)).toEqual(['Proxy 101 proxy answers again']);
});

test('the proxy that crashed is resolved by an answer, not by its start; one that somebody stops is no alert', () => {
  const web = new SitesDriver();
  web.guests[101] = { status: 'stopped' };
  expect(web.minutes(4)).toEqual(['Proxy DOWN: 101 proxy, with all its sites']);
  web.guests[101] = {};
  web.proxy = 500;
  expect(web.minutes(2)).toEqual([]);
  web.proxy = {};
  expect(web.minutes(1)).toEqual(['Proxy 101 proxy answers again']);
  web.task('vzshutdown', 101);
  web.guests[101] = { status: 'stopped' };
  expect(web.minutes(12)).toEqual([]);
});

test('the proxy whose files nginx refuses for a quarter of an hour is a warning, and its sites are not forgotten', () => {
  const web = new SitesDriver();
  web.proxy = { valid: false, sites: [] };
  expect([web.minutes(15), web.minutes(1)]).toEqual([[], ['nginx REFUSES its configuration: proxy 101 proxy']]);
  expect(web.report.table?.rows.map(([, state]) => state)).toEqual(['UNKNOWN', 'UNKNOWN', 'UNKNOWN']);
});
