import { test } from 'vitest';
import {
  type Call,
  eachTestHasNode,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  inContainer,
  type Row,
  resultOf,
} from '../scenario.ts';

/** Web sites behind the nginx of a container. */

eachTestHasNode({
  'root/etc/nginx/nginx.conf': 'http { include /etc/nginx/conf.d/*.conf; }\n',
  'root/etc/nginx/conf.d': FOLDER,
  'root/usr/local/bin/certbot': '',
  'root/etc/letsencrypt/accounts/regr.json': '{}',
  'root/var/lib/bascule-acme': FOLDER,
  'root/run/nginx.pid': '7\n',
  'root/proc/7/task/7/children': '8 ',
});

const about = { vmid: 103, domain: 'wiki.example.org' };
const upstream = { address: '10.1.0.117', port: 80 };
const server = (lines: string) => `server {\n  listen 80;\n  ${lines}\n}\n`;
const publish = (lines = 'server_name {domain};', more = {}): Call => [
  'proxy.site',
  { ...about, ...upstream, marker: 'bascule:run-1', template: server(lines), https: false, ...more },
];
const ALIAS = { aliases: ['docs.example.net'] };
const REACH: Call = ['proxy.reach', { ...about, ...upstream }];
const REMOVE: Call = ['proxy.remove', about];
const MANY_NAMES: Given = { 'root/etc/nginx/conf.d/many.conf': server(`server_name ${'a '.repeat(5001)};`) };

// biome-ignore format: this is a table
test.each<Row>([
  ['no site is written for an nginx that does not run', { 'root/run/nginx.pid': GONE }, publish(), 'conflict: nginx does not run'],
  ['no site is written whose template would lose its further names', {}, publish('server_name wiki.example.org;', ALIAS), 'refused: has no place for several names'],
  ['a proxy has at most 5000 names of others', MANY_NAMES, ['proxy.sites', { vmid: 103 }], 'refused: more than 5000 names'],
  ['a proxy without getent is not taken for a name without an address', inContainer('getent', 'exit 127'), REACH, 'unavailable: has no getent'],
  ['a look-up that hangs is not taken for a name without an address', inContainer('getent', 'exit 124'), REACH, 'unavailable: cannot be looked up'],
  ['a proxy without bash is not taken for a closed port', inContainer('bash', 'exit 127'), REACH, 'unavailable: has no bash'],
  ['a certificate is in doubt when certbot hangs', inContainer('certonly', 'exit 124'), ['proxy.certificate', about], 'in-doubt: certbot took too long'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no site is written whose certificate lacks one of its names', () =>
  expectRefusal(
    publish('server_name {domain}; ssl_certificate /etc/own.pem;', ALIAS),
    'conflict: is not for docs.example.net',
    inContainer('openssl', 'echo "DNS:*.example.org, DNS:example.net"'),
  ));

test('a certificate that certbot keeps is not reported as removed', () =>
  expectRefusal(REMOVE, 'refused: certbot said: locked', {
    'root/etc/letsencrypt/live/bascule-wiki.example.org': FOLDER,
    ...inContainer('delete', failing('locked')),
  }));

test('a site whose removal nginx does not take is put back', async () => {
  await resultOf(...publish());
  await give(inContainer('reload', failing('no signal')));
  await expectRefusal(REMOVE, 'refused: nginx -s reload said: no signal');
});
