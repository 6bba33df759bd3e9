import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { startBackupServer } from '../../../../support/fakes/backup-server.ts';
import { openSlackWithApp } from '../../../../support/fakes/local-servers.ts';
import { startDiscord } from '../../../../support/platforms/discord.ts';
import { githubPlatform } from '../../../../support/platforms/github.ts';
import { openInstallation, SECRET } from './installation.ts';

test('revoked tokens of other services are replaced only by ones that work', async () => {
  const { read, put, setUp, init } = openInstallation();
  const [slack, discord, github, pbs] = await Promise.all([
    openSlackWithApp(),
    startDiscord(),
    githubPlatform(Date.now),
    startBackupServer(),
  ]);
  onTestFinished(async () => void (await Promise.all([discord.stop(), github.close(), pbs.close()])));
  const { botToken, appToken, apiUrl } = slack;
  const server = { cluster: 'off', url: pbs.url, fingerprints: [pbs.fingerprint], token: SECRET };
  const rows = [
    ['slack-bot-token', botToken, { slack: { botToken: SECRET, appToken, apiUrl } }],
    ['slack-app-token', appToken, { slack: { botToken, appToken: SECRET, apiUrl } }],
    [
      'discord-bot-token',
      discord.token,
      { discord: { botToken: SECRET, guild: discord.guildId, apiUrl: discord.apiUrl } },
    ],
    ['pbs-token', pbs.token, { pbs: { main: server } }],
    ['secret', github.token, { github: { token: SECRET, apiUrl: github.apiUrl } }],
  ] as const;
  for (const [name, token, settings] of rows) {
    const bring = (text: string) =>
      init({ [`${name}-file`]: put('new', text), replace: name === 'secret' ? 'github' : undefined });
    setUp(settings, `${token.slice(0, -2)}aa`);
    expect(await bring(`${token.slice(0, -2)}bb`)).toContain(`FAILED: --${name}-file`);
    expect(await bring(token), name).toMatch(/^ok .*tried, and refused/m);
    expect(read('bascule.env')).toBe(`THE_SECRET=${token}\n`);
  }
});

test('a pager gets a test alert with its new login, and is not rung with the old one', async () => {
  const { read, setUp, replace } = openInstallation();
  const logins = new Set<string | undefined>();
  const server = createServer(({ headers }, response) => {
    logins.add(headers.authorization);
    response.writeHead(headers.authorization === 'Bearer right' ? 200 : 401, { connection: 'close' }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  setUp({ pagers: { phone: { url, headers: { Authorization: `Bearer ${SECRET}` } } } }, 'old');
  expect(await replace('pager', 'wrong')).toContain('did not arrive');
  expect(await replace('pager', 'right')).toMatch(/^\? .*it was not tried → delete the old token/m);
  expect(read('bascule.env')).toBe('THE_SECRET=right\n');
  expect([...logins]).toEqual(['Bearer wrong', 'Bearer right']);
});
