import { expect, test } from 'vitest';
import { configRemarks } from '../../../src/config/remarks.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { leastSeverityOf, pagerSchema } from '../../../src/config/schema-pagers.ts';
import { BOT_TOKEN } from '../../support/platforms/pager-services.ts';

test.each([
  [{ service: 'telegram', url: `https://api.telegram.org/bot${BOT_TOKEN}` }, 'telegram needs chat_id under fields:'],
  [{ service: 'telegram', url: 'https://api.telegram.org', fields: { chat_id: 1 } }, 'with the token right behind it'],
  [{ service: 'matrix', url: 'https://example.org', fields: { room: '#ops:example.org' } }, 'the id of the room'],
  [{ service: 'matrix', url: 'https://example.org', fields: { room: '!a' }, mentions: ['@alice'] }, 'whole ids'],
  [{ service: 'teams', url: 'https://example.org', mentions: ['@all'] }, 'works only with service: telegram'],
  [{ url: 'https://example.org', headers: { Authorization: 'a\nb' } }, 'must be one line'],
])('the settings %j are refused with their cause', (settings, cause) => {
  expect(pagerSchema.safeParse(settings).error?.message).toContain(cause);
});

test('an address of Teams without service: gets a remark, since a workflow answers 202 to what it cannot post', () => {
  const url = 'https://a.environment.api.powerplatform.com/invoke?sig=1';
  const config = configSchema.parse({ clusters: {}, pagers: { old: { url }, new: { url, service: 'teams' } } });
  expect(configRemarks({}, config)).toEqual([expect.stringMatching(/^pagers.old: .*service: teams/)]);
});

test('an address without TLS is refused: alerts name guests and nodes', () => {
  const read = (url: string) => configSchema.safeParse({ clusters: {}, pagers: { phone: { url } } }).success;
  const urls = ['https://ntfy.sh', 'http://127.0.0.1:80/x', 'http://ntfy.sh', 'ntfy.sh'];
  expect(urls.map(read)).toEqual([true, true, false, false]);
});

test('by default a pager gets critical alerts, and Telegram, Matrix, Mattermost and Teams get warnings too', () => {
  expect(leastSeverityOf({})).toBe('critical');
  for (const service of ['telegram', 'matrix', 'mattermost', 'teams'] as const)
    expect(leastSeverityOf({ service })).toBe('warning');
});
