import { existsSync, readFileSync } from 'node:fs';
import { marker, put, real } from '../both.ts';

export const template = `server {
    listen 80;
    server_name {domain};
    {challenge}
}
# https
server {
    listen 443 ssl;
    server_name {domain};
    ssl_certificate {certificate};
    ssl_certificate_key {key};
    location / { proxy_pass http://{address}:{port}; proxy_set_header Host \${host}; }
}
`;
export const about = { vmid: 103, domain: 'wiki.example.org' };
export const site = {
  ...about,
  marker,
  guest: 117,
  owner: 'BC:24:11:00:01:17',
  address: '10.1.0.117',
  port: 8080,
  template,
  https: false,
};
export const file = 'etc/nginx/conf.d/bascule-wiki.example.org.conf';
export const text = (): string | undefined =>
  existsSync(real.inside(file)) ? readFileSync(real.inside(file), 'utf8') : undefined;

export function installNginx(): void {
  put('etc/nginx/nginx.conf', 'http { include /etc/nginx/conf.d/*.conf; include /etc/nginx/sites-enabled/*; }\n');
  put(
    'etc/nginx/conf.d/other.conf',
    '# server_name no.example.org;\nserver { listen 80 default_server; server_name "Shop.example.org"\n  .old.example.org; }\n',
  );
  put('usr/local/bin/certbot', '');
  put('etc/letsencrypt/accounts/regr.json', '{}');
  put('run/nginx.pid', '7\n');
  put('proc/7/task/7/children', '8 ');
}
