import { expect, test } from 'vitest';
import { readPager } from '../../../../src/cli/init/pager-address.ts';
import { BOT_TOKEN } from '../../../support/platforms/pager-services.ts';

test.each([
  ['https://ntfy.sh/my-topic', { service: 'ntfy', url: 'https://ntfy.sh', fields: { topic: 'my-topic', priority: 5 } }],
  ['https://bot:word@ntfy.example.org/nights', { url: 'https://bot:word@ntfy.example.org' }],
  ['https://ntfy.sh', { problem: expect.stringContaining('topic is missing') }],
  ['0123456789abcdef0123456789ABCDEF', { service: 'pagerduty' }],
  [BOT_TOKEN, { service: 'telegram', url: `https://api.telegram.org/bot${BOT_TOKEN}` }],
  ['https://matrix.to/#/!abc:example.org?via=example.org', { service: 'matrix', fields: { room: '!abc:example.org' } }],
  ['https://chat.example.org/#/room/%23ops%3Aexample.org', { service: 'matrix', fields: { room: '#ops:example.org' } }],
  ['https://a.environment.api.powerplatform.com:443/powerautomate/invoke?sig=1', { service: 'teams' }],
  ['https://a.webhook.office.com/webhookb2/1', { problem: expect.stringContaining('retired') }],
  ['https://example.org/hook/1', { service: undefined, url: 'https://example.org/hook/1' }],
])('%s is recognised', (pasted, expected) => {
  expect(readPager(pasted)).toMatchObject(expected);
});
