import { expect, test } from 'vitest';
import { autoloadedFolderOf } from '../../../../handlers/checks/files/autoloaded-folders.ts';

test.each([
  ['/etc/nginx/sites-enabled/a', '/etc/nginx/sites-enabled'],
  ['/etc/a.d/b.wants/c/d', '/etc/a.d/b.wants'],
  ['/etc/cron.daily/a', '/etc/cron.daily'],
  ['/usr/local/etc/nginx/servers/a', '/usr/local/etc/nginx/servers'],
  ['/etc/periodic/daily/a', '/etc/periodic'],
  ['/www/mu-plugins/a.php', '/www/mu-plugins'],
  ['/www/plugins/a.php', '/www/plugins'],
  ['/etc/a/mods_enabled/b', '/etc/a/mods_enabled'],
  ['/etc/a.requires/b', '/etc/a.requires'],
  ['/www/vhost/a', '/www/vhost'],
  ['/www/vhosts/a', '/www/vhosts'],
  ['/etc/caddy/include/a', '/etc/caddy/include'],
  ['/etc/httpd/includes/a', '/etc/httpd/includes'],
  ['/var/spool/cron/root', '/var/spool/cron'],
  ['/www/vhosts-old/a', undefined],
  ['/etc/nginx/sites-available/a', undefined],
  ['/srv/etc/periodic/a', undefined],
  ['/var/spool/cronjobs/a', undefined],
  ['/a', undefined],
  ['/www/plugins/a/b.php', undefined],
  ['/etc/nginx/conf.d', undefined],
  ['/etc/a.dist/b', undefined],
  ['/srv/etc/nginx/sites/a', undefined],
])('a path %s is loaded with all of %s', (path, loaded) => expect(autoloadedFolderOf(path)).toBe(loaded));
