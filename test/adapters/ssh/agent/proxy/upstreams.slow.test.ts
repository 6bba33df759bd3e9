import { beforeEach, expect, test } from 'vitest';
import { alone, eachTestHasBoth } from '../both.ts';
import { installNginx, site, template } from './nginx-proxy.ts';

eachTestHasBoth();
beforeEach(installNginx);

test('a template with a password needs its file', async () => {
  const locked = { ...site, template: `${template}auth_basic_user_file /etc/nginx/{domain}.htpasswd;\n` };
  expect(await alone('proxy.site', locked)).toMatchObject({
    next: 'make it in CT 103: htpasswd -c /etc/nginx/wiki.example.org.htpasswd USER',
  });
});
