import { expect, test } from 'vitest';
import { assessSiteLinks } from '../../../../../src/monitoring/systems/network/site-links.ts';
import { contextWith, read } from './three-nodes.ts';

test.each<[string, string, string[], boolean]>([
  ['ok', 'sites', ['A–B'], true],
  ['ok', 'sites', [], true],
  ['ok', 'ovh1/bond0', [], false],
  ['ok', 'sites', ['A–B', 'B–C'], false],
  ['silent', 'sites', [], false],
])('the ping from site A to B is %s: %s with %j', (result, name, about, isProven) => {
  const ips = { ovh1: '192.0.2.1', ovh2: '192.0.2.2', ovh3: '192.0.2.3' };
  const memory = { ips, answered: {}, pings: { ovh1: read([{ address: ips.ovh2, result }]) } };
  expect(assessSiteLinks(memory as never, contextWith()).proves?.(`network/${name}`, about)).toBe(isProven);
});
