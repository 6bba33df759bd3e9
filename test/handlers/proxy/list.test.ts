import { describe, expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, type Seen, site } from './fake-sites.ts';

describe('proxy list', () => {
  const list = (seen: Seen, world = fourNodes()) => answerOf('proxy list', {}, world, around(seen));

  test('names each site with its guest, and what others made', async () => {
    const names = [{ name: 'shop.example.org', file: '/etc/nginx/conf.d/shop.conf' }];
    const card = await list({ sites: [site], names });
    expect(card.title).toBe('1 web site: proxy 117 wiki');
    expect(card.table?.rows).toEqual([['wiki.example.org', 'https', '103 robotoff', '8080']]);
    expect(card.details).toContain('shop.example.org: /etc/nginx/conf.d/shop.conf');
  });

  test('puts first what leads nowhere, with what helps', async () => {
    const sites = [
      site,
      { ...site, domain: 'old.example.org', address: '10.1.0.9' },
      { ...site, domain: 'b.example.org', guest: 199 },
    ];
    const card = await list({ sites });
    expect(card).toMatchObject({ title: '2 of 3 web sites may NOT work: proxy 117 wiki', tone: 'warning' });
    expect(card.lines).toEqual(['Next: /pve proxy remove domain:old.example.org, then publish it again']);
    expect(card.table?.rows.map(([, state]) => state)).toEqual([
      'leads to 10.1.0.9, but the guest has 10.1.0.103',
      'its guest is not found',
      'https',
    ]);
  });

  test('a new guest with the number of one that is gone does not pass for it', async () => {
    const card = await list({ sites: [{ ...site, owner: 'BC:24:11:FF:FF:FF' }] });
    expect(card.table?.rows[0]?.[1]).toBe('another guest has this number now');
    expect(card.lines).toEqual(['Next: /pve proxy remove domain:wiki.example.org']);
  });
});
