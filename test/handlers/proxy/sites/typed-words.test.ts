import { expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { checkOptions, parseCommandText } from '../../../../src/commands/parse.ts';
import { makeRegistry } from '../../../../src/commands/registry.ts';
import { failureNow } from '../../../support/fakes/failures.ts';

const registry = makeRegistry(commands, ['off'], sharedOptions);
const parse = (line: string) => parseCommandText(line, registry, () => undefined, '/pve ');
const read = (words: string) => checkOptions(parse(`proxy add ${words}`), '/pve ');

test.each([
  ['a.org b.org 117 80', 'domain:a.org,b.org vmid:117 port:80'],
  ['a.org b.org *.c.org CT 117 80', 'domain:a.org,b.org,*.c.org vmid:117 port:80'],
  ['"a.org b.org" 117 80', 'domain:a.org,b.org vmid:117 port:80'],
  ['a.org, b.org wiki 80', 'domain:a.org,b.org vmid:wiki port:80'],
  ['domain:a.org b.org vmid:117 port:80', 'domain:a.org,b.org vmid:117 port:80'],
  ['a.org b.org address:10.9.0.5 port:80', 'domain:a.org,b.org address:10.9.0.5 port:80'],
  ['a.org wiki.lan 80', 'domain:a.org vmid:wiki.lan port:80'],
  ['a.org wiki.lan port:80', 'domain:a.org vmid:wiki.lan port:80'],
  ['domain:"a.org" wiki.lan 80', 'domain:a.org vmid:wiki.lan port:80'],
  ['a.org b.org wiki.lan 80', 'domain:a.org,b.org vmid:wiki.lan port:80'],
  ['a.org 10.9.0.5:5000', 'domain:a.org vmid:10.9.0.5 port:5000'],
  ['a.org b.org to http://10.9.0.5:5000/', 'domain:a.org,b.org vmid:10.9.0.5 port:5000'],
  ['a.org http://10.9.0.5 5000', 'domain:a.org vmid:10.9.0.5 port:5000'],
  ['a.org address:10.9.0.5:5000', 'domain:a.org address:10.9.0.5 port:5000'],
  ['a.org address:10.9.0.5 5000', 'domain:a.org address:10.9.0.5 port:5000'],
  ['a.org 117:80', 'domain:a.org vmid:117 port:80'],
  ['a.org wiki:8080 template:password', 'domain:a.org vmid:wiki port:8080 template:password'],
  ['a.org main:8080', 'domain:a.org vmid:main port:8080'],
  ['a.org post:8080', 'domain:a.org vmid:post port:8080'],
  ['domain:a.org to temple:80 template:password', 'domain:a.org vmid:temple port:80 template:password'],
  ['a.org to CT 117:80', 'domain:a.org vmid:117 port:80'],
  ['a.org -> 10.9.0.5:5000', 'domain:a.org vmid:10.9.0.5 port:5000'],
  ['a.org 117 port 80', 'domain:a.org vmid:117 port:80'],
  ['a.org wiki.lan on port 80', 'domain:a.org vmid:wiki.lan port:80'],
  ['a.org address:10.9.0.5 port 80', 'domain:a.org address:10.9.0.5 port:80'],
  ['a.org port 80', 'domain:a.org vmid:port port:80'],
  ['a.org to port 80', 'domain:a.org vmid:port port:80'],
  ['a.org on 117 80', 'domain:a.org vmid:117 port:80'],
  ['a.org vm:200 80', 'domain:a.org vmid:200 port:80'],
])('proxy add %s is %s', (typed, clean) => {
  expect(read(typed)).toEqual(read(clean));
});

test.each([
  ['a.org https://10.9.0.5:5000', 'wants https behind the proxy'],
  ['a.org 10.9.0.5:5000 port:80', 'give its port as port:'],
  ['a.org http://10.9.0.5:5000/app', 'and no path'],
  ['a.org address:10.9.0.5:5000 port:5000', 'address:10.9.0.5 port:5000'],
  ['a.org:8080 117 80', 'has a port: give the domain alone'],
  ['a.org vm:200', 'port: is missing'],
  ['a.org container:117', 'port: is missing'],
  ['a.org 117 prot:80', '"prot:80" is not a port'],
  ['a.org wiki.lan 80/tcp', '"80/tcp" is not a port'],
])('proxy add %s is refused with its cause', (typed, cause) => {
  expect(failureNow(() => read(typed)).why).toContain(cause);
});

test.each([
  ['a.org 117 prt:80', 'port'],
  ['a.org vmd:117 port:80', 'vmid'],
  ['a.org vmd:117 80', 'vmid'],
  ['a.org 117 80 templte:1', 'template'],
])('proxy add %s has a mistyped %s', (typed, option) => {
  expect(failureNow(() => read(typed)).next).toBe(`did you mean ${option}:?`);
});

test('two domains are never joined with a hyphen as advice', () => {
  expect(failureNow(() => parse('proxy remove a.org b.org')).next).not.toContain('a.org-b.org');
});

test('the source of a new guest may be called as in the twin command', () => {
  expect(parse('vm create a template:docker').options).toEqual({ hostname: 'a', image: 'docker' });
  expect(parse('ct create a image:Debian 13').options).toEqual({ hostname: 'a', template: 'Debian 13' });
});
