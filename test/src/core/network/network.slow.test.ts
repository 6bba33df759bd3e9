import { once } from 'node:events';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { openGatewayRelay } from '../../../../adapters/discord/gateway-relay.ts';
import { GithubHttp } from '../../../../adapters/github/http.ts';
import { appTokenProblem } from '../../../../adapters/slack/token-checks.ts';
import { connectBackupServers } from '../../../../src/app.ts';
import { missingTokensStep } from '../../../../src/cli/init/changes.ts';
import { whyNotProxmox } from '../../../../src/cli/init/probe-address.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { requestAnswer } from '../../../../src/core/network/http.ts';
import { closedPort } from '../../../support/fakes/closed-port.ts';
import { atDiscord } from '../../../support/fakes/discord-people.ts';
import { openDiscord, openSimulator } from '../../../support/fakes/local-servers.ts';
import { startProxy } from '../../../support/fakes/proxy.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { openConversation } from '../../cli/init/conversation.ts';
import { openPublicCertificate } from '../../cli/init/public-certificates.ts';
import { connected, openKubernetes } from '../../monitoring/systems/kubernetes/kubernetes-driver.ts';

afterEach(() => vi.unstubAllEnvs());

async function useProxy(login?: string) {
  const proxy = await startProxy({ login });
  onTestFinished(() => proxy.close());
  for (const [name, value] of Object.entries(proxy.env)) vi.stubEnv(name, value);
  return proxy;
}

async function useService() {
  const service = await listen(({ path, query, headers }) => ({ status: 200, json: [path, query.get('a'), headers] }));
  onTestFinished(() => service.close());
  return `127.0.0.1:${service.port}`;
}

test('both chats work through a proxy with a login, also after it restarts, and the cluster is asked directly', async () => {
  const proxy = await useProxy('bot:s3cret#');
  const discord = await openDiscord();
  const world = await openTestWorld({ discord });
  const oscar = atDiscord(discord, world)('oscar');
  await world.oscar.says('ct list');
  await world.oscar.reads('wiki');
  expect(proxy.passed.filter((line) => line === `CONNECT ${new URL(world.slack.apiUrl).host}`)).toHaveLength(2);
  expect(proxy.passed).toContain(`POST ${new URL(world.slack.apiUrl).host}/api/apps.connections.open`);

  proxy.refuses = () => true;
  proxy.cut();
  await expect.poll(() => discord.gateway.live()).toEqual([]);
  await expect.poll(() => world.logged.join('')).toContain(`refuses ${new URL(discord.apiUrl).host} (HTTP 403)`);
  proxy.refuses = () => false;
  await expect.poll(() => world.logged.join('')).toContain('Discord has given a new session');

  const sessions = discord.gateway.sessions.length;
  const oldSocket = discord.gateway.live()[0]?.socket;
  const tunnelsTo = () => proxy.passed.filter((line) => line === `CONNECT ${new URL(discord.apiUrl).host}`).length;
  const tunnels = tunnelsTo();
  discord.gateway.reconnect();
  await expect.poll(() => discord.gateway.live().some(({ socket }) => socket !== oldSocket)).toBe(true);
  expect(tunnelsTo()).toBeGreaterThan(tunnels);
  oscar.uses('ct list');
  await oscar.reads('wiki');
  expect(discord.gateway.sessions).toHaveLength(sessions);
  expect(world.simulator.urls.map(proxy.countTo)).toEqual(world.simulator.urls.map(() => 0));
  expect(world.logged.join('')).not.toContain('s3cret');

  discord.gateway.close(4004);
  await expect.poll(() => world.logged.join('')).toContain('Discord does not know this bot token');
});

test('a proxy that lets calls to Discord pass and refuses its gateway is named at the start', async () => {
  const proxy = await useProxy();
  const discord = await openDiscord();
  const gateway = await useService();
  discord.world.origin = `http://${gateway}`;
  proxy.refuses = (target) => target === gateway;
  const world = await openTestWorld({ discord });
  expect(world.logged.join('')).toContain(`its gateway was not reached: the proxy ${proxy.url} (HTTP_PROXY) refuses`);
});

test('the relay to the gateway leads nowhere and tells nothing without the path that only the bot knows', async () => {
  const proxy = await useProxy();
  const discord = await openDiscord();
  const relay = await openGatewayRelay(() => undefined);
  onTestFinished(() => relay.close());
  const gateway = discord.world.origin.replace('http', 'ws');
  const own = new URL(relay.addressFor(gateway));
  expect(own.hostname).toBe('127.0.0.1');
  await once(new WebSocket(`${own.href}?v=10&encoding=json`), 'message');

  for (const path of ['/', `/${gateway}`, own.pathname.slice(0, -1), `/?${own.pathname}`]) {
    const stranger = new WebSocket(`${own.origin}${path}`).on('error', () => undefined);
    const heard = vi.fn();
    await new Promise((resolve) => stranger.on('message', heard).on('close', resolve));
    expect(heard).not.toHaveBeenCalled();
  }
  expect(proxy.countTo(gateway)).toBe(1);
});

test('a cluster with viaProxy is asked through the tunnel, and its fingerprint still holds there', async () => {
  const proxy = await useProxy();
  const world = await openTestWorld({ cluster: { viaProxy: true } });
  await world.oscar.says('ct list');
  await world.oscar.reads('wiki');
  expect(world.simulator.urls.some((url) => proxy.countTo(url) > 0)).toBe(true);

  const misled = await openTestWorld({ cluster: { viaProxy: true, fingerprints: ['AB'.repeat(32)] } });
  await misled.oscar.says('ct list');
  await misled.oscar.reads('has another certificate than the config expects');
  expect(misled.simulator.urls.some((url) => proxy.countTo(url) > 0)).toBe(true);
});

test('a certificate is verified against its name in certificateNames inside the tunnel too', async () => {
  const proxy = await useProxy();
  const url = await openPublicCertificate(['pve.example.org'], {}).serve((await openSimulator()).urls[0]!);
  const problemWith = (name: string) => whyNotProxmox(url, { certificateNames: { '127.0.0.1': name }, viaProxy: true });
  expect(await problemWith('pve.example.org')).toBeUndefined();
  expect(await problemWith('other.example.org')).toContain('does not match');
  expect(proxy.countTo(url)).toBe(2);
});

test('Kubernetes and a Backup Server use the proxy only with viaProxy', async () => {
  const proxy = await useProxy();
  const [api, { url }] = [await openKubernetes(), await openKubernetes()];
  for (const viaProxy of [false, true]) {
    await connected(api, { viaProxy }).read('nodes');
    // Only the route matters, so any server stands in for the Backup Server.
    const [pbs] = connectBackupServers(
      { pbs: { safe: { url, token: 'a@pbs!bot:c', viaProxy } } } as never,
      systemClock,
    );
    await pbs!.read('/version').finally(() => pbs!.close());
    expect([proxy.countTo(api.url) > 0, proxy.countTo(url) > 0]).toEqual([viaProxy, viaProxy]);
  }
});

test('init tries the new token of a cluster with viaProxy through the proxy', async () => {
  const proxy = await useProxy();
  const simulator = await openSimulator({ speed: 0 });
  const person = openConversation();
  const { urls, fingerprint } = simulator;
  const draft = person.draft();
  draft.set(['clusters', 'far'], { urls, token: '${env:FAR}', fingerprints: [fingerprint], viaProxy: true });
  draft.save();
  const typed = { 'pve-token': simulator.token('bascule@pve!operate') };
  expect(await person.runs(missingTokensStep(person.file), typed)).toContain('Connected to cluster far.');
  // One tunnel shows the certificate, and the others carry the token.
  expect(proxy.countTo(urls[0]!)).toBeGreaterThan(1);
});

test('plain http is handed to the proxy without a tunnel, and the login goes no further', async () => {
  const proxy = await useProxy('bot:secret');
  const host = await useService();
  const { text } = await requestAnswer(`http://${host}/ping?a=1`, {});
  expect(JSON.parse(text)).toEqual(['/ping', '1', expect.objectContaining({ host })]);
  expect(proxy.passed).toEqual([`GET ${host}/ping`]);
});

test('GitHub is asked through the proxy, unless NO_PROXY names it', async () => {
  const proxy = await useProxy();
  const [proxied, exempt] = [await useService(), await useService()];
  vi.stubEnv('NO_PROXY', `<-loopback>,${exempt}`);
  const github = new GithubHttp(systemClock);
  onTestFinished(() => github.close());
  for (const host of [proxied, exempt]) expect(await github.get(`http://${host}/`, {})).toMatchObject({ status: 200 });
  expect(proxy.passed).toEqual([`CONNECT ${proxied}`]);
});

test('a proxy that is down, wants a login or refuses the host is named, without its password', async () => {
  const proxy = await useProxy('bot:secret');
  const closed = await closedPort();
  onTestFinished(() => closed.free());
  const host = `127.0.0.1:${closed.port}`;
  const problemWith = (address: string) => {
    vi.stubEnv('HTTPS_PROXY', address);
    return appTokenProblem('xapp-1-A000000001-3-x', `https://${host}/api/`);
  };
  const withLogin = (login: string) => proxy.url.replace('//', `//${login}@`);
  const named = `Slack was not asked: the proxy ${proxy.url} (HTTPS_PROXY)`;

  expect(await problemWith(proxy.url)).toContain(`${named} wants a login`);
  const refused = await problemWith(withLogin('bot:wrong-word'));
  expect(refused).toContain(`${named} refuses the login`);
  expect(refused).not.toContain('wrong-word');
  expect(await problemWith(withLogin('bot:secret'))).toContain(`${named} cannot reach ${host} (HTTP 503)`);
  proxy.refuses = () => true;
  expect(await problemWith(withLogin('bot:secret'))).toContain(`${named} refuses ${host} (HTTP 403)`);
  expect(await problemWith(`bot:secret@${host}`)).toContain(
    `http://${host} (HTTPS_PROXY) does not answer (ECONNREFUSED)`,
  );
  expect(await problemWith(proxy.url.replace('http', 'https'))).toContain('does not speak TLS');
});
