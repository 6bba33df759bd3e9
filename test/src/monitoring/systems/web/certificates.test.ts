import { expect, test } from 'vitest';
import { certificate, day, SitesDriver } from './sites-driver.ts';

test('a certificate that is renewed but not served is advice at first, then one alert for its sites with the line that mends it', () => {
  const web = new SitesDriver();
  const serves = (ends: number) => {
    for (const name of ['wiki', 'docs']) web.sites[name] = { certificate: certificate(ends), fileEnds: day(80) };
    return web.minutes(2);
  };
  expect(serves(20)).toEqual([]);
  expect(web.report.advice).toMatchObject([{ key: 'web/reload' }]);
  expect(serves(10)).toEqual(['Certificate expires on 2026-11-12: docs, wiki']);
  expect(web.card).toMatchInlineSnapshot(`
      "Certificate expires on 2026-11-12: docs, wiki
      From then on, browsers refuse the site.
      The certificate file is renewed, until 2027-01-21, but nginx still serves the old one.
      Next: reload nginx. Run on ovh1:
      pct exec 101 -- nginx -s reload"
    `);
  expect(serves(-1)).toEqual(['Certificate EXPIRED: docs, wiki']);
  expect(serves(80)).toEqual(['A renewed certificate is served for docs, wiki']);
  expect(web.news.map(({ severity }) => severity)).toEqual(['warning', 'critical', 'info']);
});

test('a certificate is not resolved by its file, by a failed handshake, or by a site that gave up https', () => {
  const web = new SitesDriver();
  web.sites['shop'] = { certificate: certificate(10), fileEnds: day(10) };
  web.minutes(1);
  expect(web.card).toContain('certbot renew');
  web.sites['shop'] = { certificate: undefined, status: undefined, failure: 'closed', fileEnds: day(80) };
  web.minutes(1);
  web.sites['shop'] = { certificate: undefined, tls: false };
  web.minutes(1);
  expect(web.news.filter(({ phase }) => phase === 'ends')).toMatchObject([{ unseen: true }]);
});

test('a certificate that lives for six days is quiet once it was seen renewed', () => {
  const web = new SitesDriver();
  const serves = (ends: number) => {
    web.sites['shop'] = { certificate: certificate(ends, ends - 6) };
    return web.minutes(1).length;
  };
  expect([4, 5, 6].map(serves)).toEqual([1, 1, 0]);
});

test('a certificate for another name is a flaw of the report and no alert, until the right one is served', () => {
  const web = new SitesDriver();
  web.sites['shop'] = { certificate: certificate(80), otherName: true };
  expect(web.minutes(5)).toEqual([]);
  expect(web.report).toMatchObject({ state: 'OK, 3 up', flaw: 'certificate for ANOTHER NAME', troubles: [] });
  expect(JSON.stringify(web.report.lines)).toContain('shop serves a certificate that is not for its host name');
  web.sites['shop'] = { certificate: certificate(80) };
  web.minutes(2);
  expect(web.report.flaw).toBeUndefined();
});
