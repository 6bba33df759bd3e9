import { createHash } from 'node:crypto';
import { lutimesSync, mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';

/** What a container's first volume holds before anybody touches it: a small Debian with nginx and one application. */

export interface SeedFacts {
  readonly vmid: number;
  readonly hostname: string;
  /** `10.1.0.103` */
  readonly address: string;
  /**
   * In epoch seconds: `born` is when the container was made, `began` when the simulation started, `at` the moment to
   * show.
   */
  readonly born: number;
  readonly began: number;
  readonly at: number;
  /** Accounts made by hand, with lines for their authorized_keys. */
  readonly people: readonly SeedPerson[];
  /** The `ostype` of a container that is as its template made it. Older guests have been given all that access needs. */
  readonly template?: string | undefined;
}

export interface SeedPerson {
  readonly name: string;
  readonly about: string;
  readonly sudo?: boolean;
  readonly keys: readonly string[];
}

interface Entry {
  readonly path: string;
  readonly mode: number;
  /** The modification time, in epoch seconds. */
  readonly at: number;
  readonly text?: string | Buffer;
  readonly target?: string;
}

/** Times at which the files changed, oldest first; those before a container was made did not happen. */
const changeTimes = ({ born, began }: SeedFacts): readonly number[] => [born, began - 26 * HOUR, began - 3 * HOUR];

const nginxConfig = (connections: number, more = ''): string => `user www-data;
worker_processes auto;
pid /run/nginx.pid;
include /etc/nginx/modules-enabled/*.conf;

events {
    worker_connections ${connections};
}

http {
    sendfile on;
    keepalive_timeout 65;
${more}    include /etc/nginx/mime.types;
    access_log /var/log/nginx/access.log;
    include /etc/nginx/sites-enabled/*;
}
`;

const siteConfig = (hostname: string): string => `server {
    listen 80 default_server;
    server_name ${hostname};
    root /var/www/html;
    location /api/ {
        proxy_pass http://127.0.0.1:8000;
    }
}
`;

const indexPage = (hostname: string, line: string): string =>
  `<!doctype html>\n<title>${hostname}</title>\n<h1>${hostname}</h1>\n<p>${line}</p>\n`;

/** Makes binary content that is the same for the same name. */
const binaryContent = (name: string, size: number): Buffer => {
  const blocks = Array.from({ length: Math.ceil(size / 32) }, (_, index) =>
    createHash('sha256').update(`${name} ${index}`).digest(),
  );
  return Buffer.concat([Buffer.from([0x89, 0, 0x0a]), ...blocks]).subarray(0, size);
};

const accessLog = (facts: SeedFacts, until: number): string =>
  Array.from({ length: Math.min(40, Math.max(1, Math.floor((until - facts.born) / (6 * HOUR)))) }, (_, index) => {
    const at = new Date(toMs(until - index * 6 * HOUR)).toISOString();
    return `10.1.0.254 - - [${at}] "GET / HTTP/1.1" 200 ${600 + ((index * 37) % 300)}\n`;
  })
    .reverse()
    .join('');

function accountFiles(facts: SeedFacts): { passwd: string; shadow: string; group: string } {
  const rows = facts.people.map(({ name, about }, index) => ({ name, about, id: 1000 + index }));
  const system = ['daemon:x:1:1:daemon:/usr/sbin', 'www-data:x:33:33:www-data:/var/www'];
  const admins = facts.people.filter(({ sudo }) => sudo).map(({ name }) => name);
  const days = Math.floor(facts.born / DAY);
  const systemAccounts = system.map((row) => `${row}:/usr/sbin/nologin\n`).join('');
  const userAccounts = rows
    .map(({ name, about, id }) => `${name}:x:${id}:${id}:${about}:/home/${name}:/bin/bash\n`)
    .join('');
  return {
    passwd: `root:x:0:0:root:/root:/bin/bash\n${systemAccounts}nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n${userAccounts}`,
    shadow: ['root', 'daemon', 'www-data', 'nobody', ...rows.map(({ name }) => name)]
      .map((name) => `${name}:*:${days}:0:99999:7:::\n`)
      .join(''),
    group: `root:x:0:\ndaemon:x:1:\nsudo:x:27:${admins.join(',')}\nwww-data:x:33:\nnogroup:x:65534:\n${rows.map(({ name, id }) => `${name}:x:${id}:\n`).join('')}`,
  };
}

const pastChangeTimes = (facts: SeedFacts): number[] =>
  changeTimes(facts).filter((moment) => moment >= facts.born && moment <= Math.max(facts.at, facts.born));

/** Returns the time of the last change up to `facts.at`. */
export function lastSeedChangeAt(facts: SeedFacts): number {
  const changedAt = pastChangeTimes(facts).at(-1);
  if (changedAt === undefined) throw new Error(`the files of CT ${facts.vmid} have no creation time`);
  return changedAt;
}

/** The container that serves the others' web sites also has these files. */
function proxyEntries(nginxText: string, changedAt: number, born: number): Entry[] {
  const folder = (path: string): Entry => ({ path, mode: 0o755, at: born });
  const file = (path: string, text: string): Entry => ({ path, mode: 0o644, at: changedAt, text });
  return [
    folder('etc/nginx/conf.d'),
    folder('etc/letsencrypt'),
    folder('etc/letsencrypt/accounts'),
    file('etc/letsencrypt/accounts/regr.json', '{}\n'),
    file('etc/nginx/team.htpasswd', 'team:!\n'),
    file('usr/bin/certbot', '#!/usr/bin/python3\n'),
    file(
      'etc/nginx/nginx.conf',
      nginxText.replace('    include /etc/nginx/sites', '    include /etc/nginx/conf.d/*.conf;\n$&'),
    ),
  ];
}

/** The last change is a mistake that somebody will want to undo: a time-out of one second, and a deleted file. */
function nginxConfigAt(revision: number): string {
  if (revision === 0) return nginxConfig(768);
  if (revision === 1) return nginxConfig(1024, '    gzip on;\n');
  return nginxConfig(1024, '    gzip on;\n    proxy_read_timeout 1s;\n');
}

function envFileAt(revision: number): string {
  const head = '# settings of the application\nDATABASE_HOST=10.1.0.104\n';
  if (revision === 0) return `${head}DATABASE_PASSWORD=not-a-real-secret-1\nWORKERS=2\n`;
  return `${head}DATABASE_PASSWORD=not-a-real-secret-2\nWORKERS=4\n`;
}

const DEBIAN_PROGRAMS = ['usr/bin/apt-get', 'usr/bin/bash', 'usr/sbin/useradd', 'usr/sbin/sshd'];
const ALL_PROGRAMS = [...DEBIAN_PROGRAMS, 'usr/bin/sudo'];

/** By their build recipes, Proxmox's stock templates have these of the programs that matter for SSH access. */
const TEMPLATE_PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  debian: DEBIAN_PROGRAMS,
  ubuntu: ALL_PROGRAMS,
  centos: ['usr/bin/dnf', 'usr/bin/bash', 'usr/sbin/useradd', 'usr/bin/sudo'],
  alpine: ['usr/sbin/apk', 'usr/bin/busybox'],
};

/** A simulated sshd is the text of its version. */
const programContent = (path: string): string | Buffer =>
  path.endsWith('/sshd') ? 'OpenSSH_10.0p2\n' : binaryContent(path.replace(/.*\//, ''), 4096);

/** The files as they were at `at`. */
function entries(facts: SeedFacts): Entry[] {
  const { born, hostname, address } = facts;
  const revisionTimes = pastChangeTimes(facts);
  const revision = revisionTimes.length - 1;
  const since = lastSeedChangeAt(facts);
  const file = (path: string, text: string | Buffer, when = born, mode = 0o644): Entry => ({
    path,
    mode,
    at: when,
    text,
  });
  const link = (path: string, target: string): Entry => ({ path, mode: 0o777, at: born, target });
  const folder = (path: string, mode = 0o755): Entry => ({ path, mode, at: born });
  const { passwd, shadow, group } = accountFiles(facts);
  const all: Entry[] = [
    ...['etc', 'usr', 'usr/bin', 'usr/sbin', 'usr/lib', 'home', 'var', 'var/lib', 'var/log', 'run', 'srv'].map((path) =>
      folder(path),
    ),
    folder('tmp', 0o1777),
    folder('root', 0o700),
    link('bin', 'usr/bin'),
    link('sbin', 'usr/sbin'),
    link('lib', 'usr/lib'),
    file('etc/debian_version', '13.1\n'),
    file('etc/hostname', `${hostname}\n`),
    file('etc/hosts', `127.0.0.1 localhost\n${address} ${hostname}\n`),
    file('etc/passwd', passwd),
    file('etc/shadow', shadow, born, 0o640),
    file('etc/group', group),
    folder('etc/ssh'),
    file('etc/ssh/sshd_config', 'PermitRootLogin no\nPasswordAuthentication no\nUsePAM yes\n'),
    folder('etc/nginx'),
    folder('etc/nginx/sites-available'),
    folder('etc/nginx/sites-enabled'),
  ];
  const programs = TEMPLATE_PROGRAMS[facts.template ?? ''] ?? ALL_PROGRAMS;
  for (const path of programs) all.push(file(path, programContent(path), born, 0o755));
  if (programs.includes('usr/bin/sudo'))
    all.push(
      folder('etc/sudoers.d', 0o750),
      file('etc/sudoers.d/README', '# files here are read by sudo\n', born, 0o440),
    );
  if (hostname === 'proxy') all.push(...proxyEntries(nginxConfigAt(revision), since, born));
  else all.push(file('etc/nginx/nginx.conf', nginxConfigAt(revision), since));
  all.push(
    file('etc/nginx/sites-available/default', siteConfig(hostname)),
    link('etc/nginx/sites-enabled/default', '/etc/nginx/sites-available/default'),
    folder('var/www'),
    folder('var/www/html'),
    file(
      'var/www/html/index.html',
      indexPage(hostname, revision === 0 ? 'It works.' : 'Welcome.'),
      revisionTimes[Math.min(revision, 1)],
    ),
    file('var/www/html/logo.png', binaryContent('logo', 1500)),
    folder('var/log/nginx'),
    file('var/log/nginx/access.log', accessLog(facts, since), since, 0o640),
    folder('srv/app'),
    file('srv/app/.env', envFileAt(revision), revisionTimes[Math.min(revision, 1)], 0o600),
    file('srv/app/run.sh', '#!/bin/sh\nexec /srv/app/serve --workers "$WORKERS"\n', born, 0o755),
  );
  if (revision < 2) all.push(file('srv/app/routes.json', '{\n  "api": "/v2",\n  "health": "/healthz"\n}\n'));
  for (const { name, keys } of facts.people) {
    all.push(folder(`home/${name}`, 0o700), file(`home/${name}/.bashrc`, '# ~/.bashrc\n'));
    if (keys.length === 0) continue;
    all.push(
      folder(`home/${name}/.ssh`, 0o700),
      file(`home/${name}/.ssh/authorized_keys`, `${keys.join('\n')}\n`, born, 0o600),
    );
  }
  return all;
}

/** Writes the initial files of a root disk into an empty folder. */
export function writeSeed(root: string, facts: SeedFacts): void {
  const all = entries(facts);
  for (const { path, mode, text, target } of all) {
    if (target !== undefined) symlinkSync(target, `${root}/${path}`);
    else if (text !== undefined) writeFileSync(`${root}/${path}`, text, { mode });
    else mkdirSync(`${root}/${path}`, { mode });
  }
  // Times are set last, since making an entry changes the time of its folder.
  for (const { path, at } of all) lutimesSync(`${root}/${path}`, at, at);
  utimesSync(root, facts.born, facts.born);
}

/** Writes the initial files of a further volume: one folder and one file of the application. */
export function writeDataSeed(root: string, facts: SeedFacts): void {
  mkdirSync(`${root}/data`, { mode: 0o755 });
  writeFileSync(`${root}/data/records.csv`, `id,name\n1,${facts.hostname}\n`, { mode: 0o644 });
  for (const path of [`${root}/data/records.csv`, `${root}/data`, root]) utimesSync(path, facts.born, facts.born);
}
