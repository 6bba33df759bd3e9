import { expect, test } from 'vitest';
import { findProxy } from '../../../../src/core/network/proxy-settings.ts';

const slack = new URL('https://slack.com/api/');
const loginOf = (address: string) =>
  Buffer.from(findProxy(slack, { HTTPS_PROXY: address })?.authorization?.slice(6) ?? '', 'base64').toString();

test.each([
  [{ HTTPS_PROXY: 'http://gate:3128' }, 'http://gate:3128'],
  [{ https_proxy: 'gate:3128' }, 'http://gate:3128'],
  [{ https_proxy: ' "HTTP://Gate:3128/"\r' }, 'http://gate:3128'],
  [{ HTTPS_PROXY: 'https://[fd00::1]:3129' }, 'https://[fd00::1]:3129'],
  [{ https_proxy: 'small:1', HTTPS_PROXY: 'capital:1' }, 'http://small:1'],
  [{ https_proxy: '', HTTPS_PROXY: 'capital:1' }, 'http://capital:1'],
  [{ HTTP_PROXY: 'apt-cache:3142' }, undefined],
  [{ HTTP_PROXY: 'gate:3128', NODE_USE_ENV_PROXY: '1' }, 'http://gate:3128'],
  [{}, undefined],
])('with %j the proxy for https is %s', (env, origin) => {
  expect(findProxy(slack, env)?.origin).toBe(origin);
});

test('plain http has a variable of its own', () => {
  const ping = new URL('http://ping.example/1');
  expect(findProxy(ping, { HTTPS_PROXY: 'a:1' })).toBeUndefined();
  expect(findProxy(ping, { HTTPS_PROXY: 'a:1', http_proxy: 'b:1' })?.variable).toBe('http_proxy');
});

test('a password works encoded and as it was typed', () => {
  expect(loginOf('http://bot:p%40ss%23@gate:3128')).toBe('bot:p@ss#');
  expect(loginOf('http://bot:p@s/s#100%@gate:3128')).toBe('bot:p@s/s#100%');
  expect(loginOf('CORP\\bot:secret@gate:3128')).toBe('CORP\\bot:secret');
});

test.each([
  ['socks5://bot:secret@gate:1080', 'HTTPS_PROXY names a SOCKS proxy, and Bascule needs an HTTP proxy'],
  ['http://bot:secret@gate:port', 'HTTPS_PROXY is not the address of a proxy'],
  ['{{ proxy }}', 'HTTPS_PROXY is not the address of a proxy'],
])('%s is refused without being repeated', (address, why) => {
  expect(() => findProxy(slack, { HTTPS_PROXY: address })).toThrow(expect.objectContaining({ message: why }));
});
