import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { MonitoringLimits, News } from '../../../../../src/core/alerts/news.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
  detectTimedNews,
  systemQuestionsToAsk,
} from '../../../../../src/monitoring/detectors/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';

const START = Date.parse('2026-11-02T08:00:00Z') / 1000;
const day = (days: number) => new Date((START + days * 86_400) * 1000).toISOString();
const certificate = (ends: number, starts = ends - 90) => ({ starts: day(starts), ends: day(ends) });
const BEHIND: Record<string, number> = { wiki: 117, docs: 117, shop: 102 };

/** A proxy 101 with two sites of 117 and one of 102, asked each minute. Its memory is kept as over a restart. */
class Web {
  at = START;
  readonly guests: Record<number, object | undefined> = { 101: {}, 102: {}, 117: {} };
  readonly sites: Record<string, object | undefined> = { wiki: {}, docs: {}, shop: {} };
  readonly addresses: Record<string, object> = {};
  /** What differs in the answer of the proxy, or the status of a question that fails. */
  proxy: object | number = {};
  readonly news: News[] = [];
  ignore: string[] = [];
  #memory = blankDetectorMemory('off');

  constructor() {
    this.minutes(2);
  }

  fails(name: string, reach: string, more: object = { status: 502 }): this {
    const upstream = { address: `10.1.0.${BEHIND[name]}`, port: 80, reach };
    this.sites[name] = { status: undefined, ...more, upstream };
    return this;
  }

  task(type: string, vmid: number): void {
    const upid = `UPID:ovh1:00001234:00005678:${this.at.toString(16).toUpperCase()}:${type}:${vmid}:root@pam:`;
    this.#sees('/cluster/tasks', [{ upid, starttime: this.at, endtime: this.at, status: 'OK' }]);
  }

  /** The titles that were posted meanwhile. */
  minutes(count: number): string[] {
    const before = this.news.length;
    for (let minute = 0; minute < count; minute++) {
      this.at += 60;
      this.#sees('/cluster/resources', this.#resources());
      for (const { endpoint } of systemQuestionsToAsk(this.#memory, this.at, this.#limits)) {
        if (endpoint === 'ssh:ovh1/sites') this.#sees(endpoint, this.#answer());
        if (endpoint.startsWith('web:')) this.#sees(endpoint, this.addresses[endpoint.slice(4)]);
      }
      const { news } = detectTimedNews(this.#memory, this.at, this.#limits);
      this.news.push(...news.filter(({ kind }) => /^(site|certificate)-/.test(kind)));
      this.#memory = JSON.parse(JSON.stringify(this.#memory));
    }
    return this.news.slice(before).map(({ text, unseen }) => `${unseen ? 'unseen: ' : ''}${text.split('\n')[0]}`);
  }

  get card(): string {
    return this.news.at(-1)!.text;
  }

  get report() {
    return systemReports(this.#memory.parts)
      .map(asRead)
      .find(({ system }) => system === 'web')!;
  }

  get #limits(): MonitoringLimits {
    const web = { proxy: 101, addresses: Object.keys(this.addresses) };
    return {
      ...DEFAULT_MONITORING_LIMITS,
      withAgent: ['ovh1'],
      systems: { ...DEFAULT_MONITORING_LIMITS.systems, ignore: this.ignore, web },
    };
  }

  #resources() {
    const names: Record<string, string> = { 101: 'proxy', 102: 'shop', 117: 'wiki' };
    return Object.entries(this.guests).flatMap(([vmid, more]) =>
      more ? [{ type: 'lxc', vmid: Number(vmid), name: names[vmid], node: 'ovh1', status: 'running', ...more }] : [],
    );
  }

  #answer() {
    if (typeof this.proxy === 'number') return this.proxy;
    const sites = Object.entries(this.sites).flatMap(([name, more]) => {
      const upstream = { address: `10.1.0.${BEHIND[name]}`, port: 80 };
      return more ? [{ name, tls: true, status: 200, certificate: certificate(60), upstream, ...more }] : [];
    });
    const there = Object.keys(this.guests).filter((vmid) => this.guests[Number(vmid)]);
    const guests = Object.fromEntries(there.map((vmid) => [`10.1.0.${vmid}`, [Number(vmid)]]));
    return { vmid: 101, valid: true, runs: true, sites, guests, ...this.proxy };
  }

  #sees(endpoint: string, data: unknown): void {
    const said = typeof data === 'number' ? { status: data, error: 'no answer' } : { status: 200, data };
    detectNews(this.#memory, { cluster: 'off', at: this.at, via: 'ovh1', endpoint, ...said }, this.#limits);
  }
}

describe('a site of the proxy', () => {
  test('that hangs is posted once after two minutes, with its guest, and resolved when it answers', () => {
    const web = new Web().fails('shop', 'open', { failure: 'silent' });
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
    const web = new Web().fails('shop', 'open', { status: 401 });
    expect(web.minutes(4)).toEqual([]);
    web.fails('shop', 'refused', { status: 401 });
    expect(web.minutes(4)).toEqual([expect.stringContaining('DOWN')]);
    expect(JSON.stringify(web.news)).toContain('asks for its password, but nothing answers behind it');
  });

  test('that misses one answer, redirects or refuses the visitor is no alert', () => {
    const web = new Web().fails('shop', 'open');
    web.minutes(1);
    web.proxy = 0;
    web.minutes(5);
    web.proxy = {};
    Object.assign(web.sites, { shop: { status: 302 }, wiki: { status: 403 }, docs: { status: 404 } });
    web.minutes(4);
    expect(web.news).toEqual([]);
  });

  test.each([500, 507, 526])('that goes on answering %i is down, but not for one such answer', (status) => {
    const web = new Web().fails('shop', 'open', { status });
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
    const web = new Web().fails('shop', 'refused');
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

  test('shares its alert with the others of its guest, whose crash has a button', () => {
    const web = new Web().fails('wiki', 'unreachable').fails('docs', 'unreachable');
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

  test('whose guest crashed is posted after a minute, and asks for nothing else while that starts again', () => {
    const web = new Web().fails('shop', 'unreachable');
    web.guests[102] = { status: 'stopped' };
    expect(web.minutes(1)).toEqual(['Site DOWN: shop']);
    web.guests[102] = {};
    expect(web.minutes(4)).toEqual([]);
  });

  test('blames the network only where the guest runs, and that of the proxy where it reaches nobody', () => {
    const web = new Web().fails('shop', 'unreachable');
    web.minutes(3);
    expect(web.card).toContain('Next: check the network and the firewall between the proxy and 102 shop.');
    const all = new Web().fails('shop', 'unreachable').fails('wiki', 'unreachable').fails('docs', 'unreachable');
    expect(all.minutes(4)).toEqual(['3 sites DOWN: the proxy cannot reach what is behind it']);
  });

  test.each([
    ['stopped on purpose', { status: 'stopped' }, 'vzshutdown'],
    ['backed up', { status: 'stopped', lock: 'backup' }],
    ['moved', { lock: 'migrate' }],
    ['tagged', { tags: 'ignore-web' }],
    ['removed', undefined],
  ])('is no alert when its guest is %s', (_, row, task = '') => {
    const web = new Web().fails('shop', 'unreachable');
    if (task) web.task(task, 102);
    web.guests[102] = row;
    expect(web.minutes(12)).toEqual([]);
  });

  test('is not excused by the lock that a move has left behind', () => {
    const web = new Web().fails('shop', 'refused');
    web.guests[102] = { lock: 'migrate' };
    const posted = [1, 10, 7].flatMap((minutes) => {
      web.task('vzsnapshot', 102);
      return web.minutes(minutes);
    });
    expect(posted).toContain('Site DOWN: shop');
  });

  test('has five minutes to start after its guest was moved', () => {
    const web = new Web().fails('shop', 'refused');
    web.guests[102] = { lock: 'migrate' };
    web.minutes(3);
    web.guests[102] = {};
    expect([web.minutes(4), web.minutes(1)]).toEqual([[], ['Site DOWN: shop']]);
  });

  test('that is down stays so through a reboot, and is no longer seen once it is stopped, removed or ignored', () => {
    const ends = (change: (web: Web) => void) => {
      const web = new Web().fails('shop', 'refused');
      web.minutes(3);
      change(web);
      return web.minutes(6);
    };
    const stop = (web: Web) => {
      web.task('vzstop', 102);
      web.guests[102] = { status: 'stopped' };
    };
    expect(ends((web) => web.task('vzreboot', 102))).toEqual([]);
    expect(ends(stop)).toEqual(['unseen: 102 shop was stopped']);
    expect(ends((web) => delete web.sites['shop'])).toEqual(['unseen: shop was removed']);
    expect(ends((web) => web.ignore.push('web/site/shop'))).toEqual(['unseen: shop is ignored in the config']);
  });

  test('with a wildcard counts only once it has answered', () => {
    const web = new Web();
    const lives = (status: number) => {
      web.sites['*.example.org'] = { status, upstream: undefined };
      return web.minutes(3);
    };
    expect([502, 200, 502].map(lives)).toEqual([[], [], ['Site DOWN: *.example.org']]);
  });
});

describe('the proxy', () => {
  const refusing = { status: undefined, certificate: undefined, failure: 'refused' };

  test('without nginx is one alert, which ends no other', () => {
    const web = new Web().fails('shop', 'refused');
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

  test('that crashed is resolved by an answer, not by its start; one that somebody stops is no alert', () => {
    const web = new Web();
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

  test('whose files nginx refuses for a quarter of an hour is a warning, and its sites are not forgotten', () => {
    const web = new Web();
    web.proxy = { valid: false, sites: [] };
    expect([web.minutes(15), web.minutes(1)]).toEqual([[], ['nginx REFUSES its configuration: proxy 101 proxy']]);
    expect(web.report.table?.rows.map(([, state]) => state)).toEqual(['UNKNOWN', 'UNKNOWN', 'UNKNOWN']);
  });
});

describe('a certificate', () => {
  test('that is renewed but not served is advice at first, then one alert for its sites with the line that mends it', () => {
    const web = new Web();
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

  test('is not resolved by its file, by a failed handshake, or by a site that gave up https', () => {
    const web = new Web();
    web.sites['shop'] = { certificate: certificate(10), fileEnds: day(10) };
    web.minutes(1);
    expect(web.card).toContain('certbot renew');
    web.sites['shop'] = { certificate: undefined, status: undefined, failure: 'closed', fileEnds: day(80) };
    web.minutes(1);
    web.sites['shop'] = { certificate: undefined, tls: false };
    web.minutes(1);
    expect(web.news.filter(({ phase }) => phase === 'ends')).toMatchObject([{ unseen: true }]);
  });

  test('that lives for six days is quiet once it was seen renewed', () => {
    const web = new Web();
    const serves = (ends: number) => {
      web.sites['shop'] = { certificate: certificate(ends, ends - 6) };
      return web.minutes(1).length;
    };
    expect([4, 5, 6].map(serves)).toEqual([1, 1, 0]);
  });
});

describe('an address of the config', () => {
  test('is posted with its guest, and a port as a port', () => {
    const web = new Web();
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

  test('that is also a site of the proxy tells the way to the proxy from the site itself', () => {
    const web = new Web();
    web.addresses['public'] = { address: 'https://shop', failure: 'unresolved' };
    web.minutes(3);
    expect(web.card).toContain('Inside the proxy the site answers, so the way from the bot to the proxy fails.');
    const both = new Web().fails('shop', 'refused');
    both.addresses['public'] = { address: 'https://shop', status: 502 };
    expect(both.minutes(4)).toEqual(['Site DOWN: shop']);
  });

  test('that fails with all the others names the network of the bot', () => {
    const web = new Web();
    for (const name of ['a', 'b', 'c']) web.addresses[name] = { address: `https://${name}`, failure: 'silent' };
    web.minutes(3);
    expect(web.news.map(({ cause }) => cause)).toEqual(Array(3).fill('web/addresses'));
  });
});

test('a recording gives the cards without a config', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/web-recording.json', import.meta.url),
    'utf8',
  );
  const news = finalNews(replay(readRecording(text, 'web')));
  expect(news.map(({ kind, incident, guest }) => [kind, incident, guest?.vmid])).toEqual([
    ['certificate-expiring', 'web/certificate/wiki.example.org', 101],
    ['site-down', 'web/behind/10.1.0.117', 117],
    ['site-down', 'web/address/db', undefined],
  ]);
});
