import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSiteTemplate } from '../../../src/config/site-template.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** The template of web sites: what would fail only once somebody publishes one is refused when the bot starts. */
const read = (text: string) => readSiteTemplate(openTempFolder().put('site.conf', text));
const plain = 'server { server_name {domain}; location / { proxy_pass http://{address}:{port}; } }\n';
const secure = 'server { ssl_certificate {certificate}; ssl_certificate_key {key}; }\n';

test('a template gets a certificate only with {certificate}, and then needs {challenge} and # https', () => {
  expect(read(plain)).toMatchObject({ text: plain, https: false });
  expect(read(`${plain}{challenge}\n# HTTPS\n${secure}`)).toMatchObject({ https: true });
  expect(() => read(plain + secure)).toThrow('has no line "# https" before the part that needs it');
  expect(() => read(`${secure}# https\n${plain}`)).toThrow('before the line "# https"');
  expect(() => read(`${plain}# https\n${secure}`)).toThrow('needs {challenge} in its server for port 80');
});

test.each([
  [plain.replace('{port}', '80'), 'does not use {port}'],
  [`${plain}{user}`, 'has an unknown placeholder {user}: there are {domain}, {address}'],
  [`${plain}\u0007`, 'has control characters'],
  ['', 'is empty'],
  [plain.repeat(300), 'a template may have 16000'],
])('%j is refused', (text, why) => {
  expect(() => read(text)).toThrow(why);
});

test('variables of nginx are no placeholders', () => {
  expect(read(`${plain}set $a $\{host};\n`).https).toBe(false);
});

test('the manual gives the template that the demo and the tests with nginx use', () => {
  const read = (path: string) => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
  expect(read('docs/reference/scripts.md').replaceAll(/^ {3}/gm, '')).toContain(
    read('adapters/simulator/demo-site.conf'),
  );
});
