import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, wanted } from '../proxy/fake-sites.ts';

const readAs = async (domain: string) =>
  (await planOf('proxy add', { ...wanted, domain }, fourNodes(), around())).intent['domain'];

test('a domain is read as people copy it', async () => {
  for (const text of ['https://wiki.example.org/', 'HTTP://Wiki.Example.org', 'wiki.example.org.'])
    expect(await readAs(text)).toBe('wiki.example.org');
  expect(await readAs('münchen.example.org')).toBe('xn--mnchen-3ya.example.org');
  const plan = await planOf('proxy add', { ...wanted, domain: 'xn--mnchen-3ya.example.org' }, fourNodes(), around());
  expect(plan.observations).toContainEqual({ label: 'Domain', value: 'münchen.example.org', stands: 'in-summary' });
});

test.each([
  ['*.example.org', 'has a wildcard alone'],
  ['a.org,w*.a.org', 'has a wildcard that is not its whole first part'],
  ['example.org/wiki', 'has a path'],
  ['https://example.org/?a', 'has a path'],
  ['example.org:8443', 'has a port'],
  ['10.1.0.5', 'is an address'],
  ['localhost', 'is not a domain'],
  ['a_b.example.org', 'is not a domain'],
  ['me@example.org', 'is not a domain'],
  ['example.org;}', 'is not a domain'],
  ['a..example.org', 'is not a domain'],
])('a domain is refused as %s, since it %s', async (domain, why) => {
  await expect(readAs(domain)).rejects.toThrow(why);
});
