import { expect, test } from 'vitest';
import { findProxy } from '../../../../src/core/network/proxy-settings.ts';

test.each([
  ['example.org', 'https://example.org', true],
  ['example.org', 'https://ntfy.example.org', true],
  ['example.org', 'https://notexample.org', false],
  ['.Example.org', 'https://example.org.', true],
  ['a.test, *.example.org b.test', 'https://ntfy.example.org', true],
  ['example.org:8443', 'https://example.org:8443', true],
  ['example.org:8443', 'https://example.org', false],
  ['example.org:443', 'wss://example.org', true],
  ['https://example.org/', 'https://example.org', true],
  ['10.0.0.0/8', 'https://10.1.0.5:8006', true],
  ['10.0.0.0/8', 'https://11.1.0.5', false],
  ['10.0.0.0/8', 'https://ten.example.org', false],
  ['10.0.0.0/99,0.5', 'https://10.0.0.5', false],
  ['192.168.*', 'https://192.168.1.2', true],
  ['10.1.0.5:8006', 'https://10.1.0.5:8006', true],
  ['fd00::/8', 'https://[fd12::1]', true],
  ['[fd12::1]:8006', 'https://[fd12::1]:8006', true],
  ['fd12::1', 'https://[fd12::2]', false],
  ['*', 'https://slack.com', true],
  [',,', 'https://slack.com', false],
  ['', 'https://localhost:8443', true],
  ['', 'https://[::1]', true],
  ['<-loopback>', 'https://127.0.0.1', false],
])('with NO_PROXY=%s, that %s is reached directly is %s', (list, url, isDirect) => {
  expect(findProxy(new URL(url), { HTTPS_PROXY: 'gate:3128', no_proxy: list }) === undefined).toBe(isDirect);
});
