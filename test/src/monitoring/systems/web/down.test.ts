import { describe, expect, test } from 'vitest';
import { SitesDriver } from './sites-driver.ts';

describe('a site of the proxy', () => {
  test('that hangs is posted once after two minutes, with its guest, and resolved when it answers', () => {
    const web = new SitesDriver().fails('shop', 'open', { failure: 'silent' });
    expect([web.minutes(2), web.minutes(5)]).toEqual([[], ['Site DOWN: shop']]);
    expect(web.card).toMatchInlineSnapshot(`
      "Site DOWN: shop
      The server does not answer in time.
      Behind it is 102 shop, which runs on ovh1.
      nginx runs, and port 80 of 102 shop takes connections. No good answer follows.
      Next: check the service on port 80 of 102 shop."
    `);
    expect(web.report).toMatchObject({ state: '1 of 3 DOWN' });
    expect(web.report.table?.rows[0]).toEqual(['shop', 'DOWN, silent', '102 shop', '2027-01-01']);
    web.sites['shop'] = { status: 401 };
    expect(web.minutes(1)).toEqual(['shop answers again']);
  });

  test('that asks for a password is down only if nothing is behind it', () => {
    const web = new SitesDriver().fails('shop', 'open', { status: 401 });
    expect(web.minutes(4)).toEqual([]);
    web.fails('shop', 'refused', { status: 401 });
    expect(web.minutes(4)).toEqual([expect.stringContaining('DOWN')]);
    expect(JSON.stringify(web.news)).toContain('asks for its password, but nothing answers behind it');
  });

  test('that misses one answer, redirects or refuses the visitor is no alert', () => {
    const web = new SitesDriver().fails('shop', 'open');
    web.minutes(1);
    web.proxy = 0;
    web.minutes(5);
    web.proxy = {};
    Object.assign(web.sites, { shop: { status: 302 }, wiki: { status: 403 }, docs: { status: 404 } });
    web.minutes(4);
    expect(web.news).toEqual([]);
  });

  test.each([500, 507, 526])('that goes on answering %i is down, but not for one such answer', (status) => {
    const web = new SitesDriver().fails('shop', 'open', { status });
    web.minutes(1);
    web.sites['shop'] = {};
    web.minutes(3);
    expect(web.news).toEqual([]);
    expect(web.fails('shop', 'open', { status }).minutes(9)).toEqual(['Site DOWN: shop']);
    expect(web.card).toContain(`The server answers with error ${status}.`);
    web.sites['shop'] = {};
    expect(web.minutes(1)).toEqual(['shop answers again']);
  });

  test('stays down while the node does not answer, it is not asked, or it answers 500', () => {
    const web = new SitesDriver().fails('shop', 'refused');
    web.minutes(3);
    web.proxy = 504;
    expect(web.minutes(3)).toEqual([]);
    expect(web.report.unknown).toEqual(['Sites of the proxy: no answer']);
    web.proxy = {};
    for (const status of [undefined, 500]) {
      web.sites['shop'] = { status };
      expect(web.minutes(2).filter((title) => !title.includes('DOWN'))).toEqual([]);
    }
  });

  test('waits for HA to start its guest after a failover, and then offers no start of its own', () => {
    const web = new SitesDriver().fails('shop', 'unreachable');
    web.systemSeconds = 15;
    web.guests[102] = { status: 'unknown', hastate: 'recovery' };
    web.minutes(1);
    web.guests[102] = { status: 'stopped', hastate: 'started' };
    expect(web.minutes(4)).toEqual([]);
    expect(web.minutes(2)).toEqual(['Site DOWN: shop']);
    expect(web.card).toContain('HA should be starting it');
    expect(web.news[0]?.offers).toBeUndefined();
  });

  test('offers no start of a guest that may have moved to another cluster', () => {
    const web = new SitesDriver().fails('shop', 'unreachable');
    web.guests[102] = { status: 'stopped', lock: 'migrate' };
    web.task('vzmigrate', 102);
    // A lock counts as left behind only after later task lists have not explained it.
    for (const minutes of [1, 10, 7]) {
      web.task('vzsnapshot', 117);
      web.minutes(minutes);
    }
    const alert = web.news.find(({ text }) => text.startsWith('Site DOWN'))!;
    expect(alert.text).toMatch(/keep this copy off.*Otherwise, unlock it/);
    expect(alert.offers).toBeUndefined();
  });

  test('shares its alert with the others of its guest, whose crash has a button', () => {
    const web = new SitesDriver().fails('wiki', 'unreachable').fails('docs', 'unreachable');
    web.guests[117] = { status: 'stopped' };
    expect(web.minutes(4)).toEqual(['2 sites DOWN: docs, wiki']);
    expect(web.card).toMatchInlineSnapshot(`
      "2 sites DOWN: docs, wiki
      docs answers with error 502.
      Behind it is 117 wiki on ovh1. That guest is stopped, and nobody is known to have wanted that.
      Next: check the log of 117 wiki in Proxmox, then start it."
    `);
    expect(web.news[0]).toMatchObject({
      parts: ['docs', 'wiki'],
      cause: 'guest/117',
      offers: [{ command: 'ct start' }],
    });
  });

  test('with a wildcard counts only once it has answered', () => {
    const web = new SitesDriver();
    const lives = (status: number) => {
      web.sites['*.example.org'] = { status, upstream: undefined };
      return web.minutes(3);
    };
    expect([502, 200, 502].map(lives)).toEqual([[], [], ['Site DOWN: *.example.org']]);
  });
});

test('an address of the config is posted with its guest, and a port as a port', () => {
  const web = new SitesDriver();
  web.addresses['db'] = { address: '10.1.0.102:5432', guest: 102, failure: 'refused' };
  expect(web.minutes(4)).toEqual(['Port DOWN: db']);
  expect(web.card).toMatchInlineSnapshot(`
      "Port DOWN: db
      10.1.0.102:5432 refuses the connection.
      Behind it is 102 shop, which runs on ovh1.
      Next: check the service in 102 shop, then the way to it."
    `);
  delete web.addresses['db'];
  expect(web.minutes(1)).toEqual(['unseen: db was removed']);
});
