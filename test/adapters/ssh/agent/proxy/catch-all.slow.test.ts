import { beforeEach, expect, test } from 'vitest';
import { alone, eachTestHasBoth, put } from '../both.ts';
import { about, installNginx, site, template, text } from './nginx-proxy.ts';

eachTestHasBoth();
beforeEach(installNginx);

test('each server of a site has one before it for the names that no site lists, with its versions of TLS', async () => {
  const strict = template.replace('listen 443 ssl;', 'listen 443 ssl reuseport;\n ssl_protocols TLSv1.3;');
  await alone('proxy.certificate', about);
  await alone('proxy.site', { ...site, template: strict, https: true });
  expect(text()?.split('\n').slice(2, 4)).toEqual([
    'server { listen 80; server_name "~^(?!)"; return 444; }',
    expect.stringMatching(/^server \{ listen 443 ssl; ssl_protocols TLSv1.3; ssl_certificate .* return 444; \}$/),
  ]);
  expect(await alone('proxy.site', { ...site, domain: 'a.example.org' })).toMatchObject({ changed: true });
  const greedy = { ...site, template: template.replace('443 ssl', '443 ssl default_server') };
  expect(await alone('proxy.site', greedy)).toMatchObject({ next: 'take default_server out of the template' });
});

test('the server for unlisted names has what nginx reads from it for all sites, and opens no port of its own', async () => {
  put('etc/nginx/own.conf', '');
  const servers = [
    'server { listen 443; ssl on; underscores_in_headers on; include /etc/nginx/own.conf; server_name {domain}; }',
    'server { listen 8080; include /etc/nginx/own.conf; server_name {domain}; }',
    'server { include /etc/nginx/own.conf; server_name {domain}; }',
  ];
  await alone('proxy.site', { ...site, template: servers.join('\n') });
  expect(text()?.match(/^.*(?=server_name "~)/gm)).toEqual([
    'server { listen 443; ssl on; underscores_in_headers on; include /etc/nginx/own.conf; ',
    'server { listen 8080; ',
  ]);
});
