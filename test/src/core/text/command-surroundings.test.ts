import { expect, test } from 'vitest';
import { isThanks, stripCommandSurroundings } from '../../../../src/core/text/command-surroundings.ts';

test.each(['thanks <@U1>!', 'Thank you @bascule', 'ok, thanks', 'great job <@U1>'])('"%s" wants no answer', (text) => {
  expect(isThanks(text)).toBe(true);
});

test.each(['quorum', '<@U1> ct stop 103 reason:thanks', 'hey <@U1> quorum'])('"%s" wants an answer', (text) => {
  expect(isThanks(text)).toBe(false);
});

test.each([
  ['/usr/sbin/pct list', '/usr/sbin/pct list'],
  ['/ct list', 'ct list'],
  ['/pvecm status', 'pvecm status'],
  ['```\npct list\n```', 'pct list'],
  ['hey @bascule, `$ pct list`', 'pct list'],
  ['@dana needs sudo on wiki', '@dana needs sudo on wiki'],
  ['@bascule <@U1|dana> needs sudo', '<@U1|dana> needs sudo'],
  ['@botond needs sudo', '@botond needs sudo'],
  ['ssh who @oscar', 'ssh who @oscar'],
])('of %j remains %j', (text, rest) => expect(stripCommandSurroundings(text, '/pve ')).toBe(rest));
