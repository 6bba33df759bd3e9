import { expect, test } from 'vitest';
import { hostsBot } from '../../../../src/core/site/hosts-bot.ts';

test('the bot knows its machine by the name without a domain, or by a MAC address', () => {
  const bot = { host: 'Chat.example.org', macs: ['bc:24:11:00:00:01'] };
  expect(['chat', 'web'].map((name) => hostsBot(bot, name))).toEqual([true, false]);
  expect(hostsBot(bot, 'web', [{ mac: bot.macs[0] }] as never)).toBe(true);
});
