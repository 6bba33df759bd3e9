import { beforeEach, expect, test } from 'vitest';
import { alone, eachTestHasBoth, put } from '../both.ts';
import { installNginx, site, template, text } from './nginx-proxy.ts';

eachTestHasBoth();
beforeEach(installNginx);

test('one that would take the unlisted names of https from a site of somebody else is refused at its first step', async () => {
  put('etc/nginx/sites-enabled/www', 'server { listen 0.0.0.0:443 ssl; server_name www.example.org; }\n');
  expect(await alone('proxy.site', site)).toMatchObject({
    kind: 'conflict',
    next: 'in CT 103, add default_server to the listen lines of www.example.org for *:443',
  });
  expect(text()).toBeUndefined();
});

test('a template takes neither an address nor a name of its own making from other sites', async () => {
  const atOneAddress = template.replace('listen 80', 'listen 10.1.0.101:80');
  expect((await alone('proxy.site', { ...site, template: atOneAddress })).why).toBe(
    'its template listens on 10.1.0.101:80, so the sites that listen on *:80 would no longer answer at that address',
  );
  const withShop = template.replace('{domain};', '{domain} shop.{domain};');
  expect((await alone('proxy.site', { ...site, domain: 'example.org', template: withShop })).why).toBe(
    'another site has the name shop.example.org: /etc/nginx/conf.d/other.conf',
  );
});
