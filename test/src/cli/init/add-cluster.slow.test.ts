import { expect, test } from 'vitest';
import { openLoadBalancer } from '../../../support/fakes/load-balancer.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openLaterInit, watch } from './later-init.ts';

test('a second cluster gets its own token and CA and the channels of the first, and the same line again changes nothing', async () => {
  const { first, lyon, config, files, adding, init } = await openLaterInit();
  const before = files()['bascule.yaml']!;
  const line = `${adding(lyon)} --chat slack --slack-person alice`;
  expect(await init(line)).toMatch(/Connected to cluster lyon[\s\S]*exit 0$/);
  const { off, lyon: added } = config().clusters;
  expect(added).toMatchObject({ token: watch(lyon), alerts: off!.alerts, digest: { at: '07:30' }, readonly: true });
  expect(off!.token).toBe(watch(first));
  const written = files();
  expect(written['bascule.env']).toContain('PVE_TOKEN_LYON=');
  expect(written).toHaveProperty(['pve-root-ca-lyon.pem']);
  expect(written['bascule.yaml']!.replace(/^ {2}lyon:\n( {4}.*\n)+/m, '')).toBe(before);
  expect(await init(`${line} --slack-channel ops`)).toMatch(/not added again[\s\S]*exit 0$/);
  expect(files()).toEqual(written);
});

test('--changes, --ct-… and --ssh on the same line are for the new cluster only, also the second time', async () => {
  const { lyon, put, config, files, adding, init } = await openLaterInit();
  put('bascule_ed25519', lyon.sshKey);
  const hostKeys = lyon.nodes.map((node) => {
    const { host, port, hostKey } = lyon.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  });
  const more = `--ssh --ssh-host-keys ${put('keys', hostKeys.join('\n'))} --ct-address 10.9.0.10-10.9.0.99/24 --ct-gateway 10.9.0.1`;
  const line = `${adding(lyon, lyon.token('bascule@pve!operate'))} --changes --approver oscar ${more}`;
  expect(await init(line)).toMatch(/exit 0$/);
  const { off, lyon: added } = config().clusters;
  expect(added).toMatchObject({ readonly: false, shell: { user: 'bascule' } });
  expect(files()['bascule.yaml']).toContain('10.9.0.10-10.9.0.99/24');
  expect([off!.readonly, off!.shell]).toEqual([true, undefined]);
  const written = files();
  expect(await init(line)).toMatch(/exit 0$/);
  expect(files()).toEqual(written);
  expect(await init('--changes --cluster lyon --ct-address dhcp')).toContain('--ct-address was not used');
});

test('init recognises a cluster that is already in the config, at another address or under another name', async () => {
  const { first, put, config, files, address, init } = await openLaterInit();
  const line = `${address(first, 2)} --pve-token-file ${put('token', watch(first))}`;
  expect(await init(line)).toMatch(/This is cluster off[\s\S]*exit 0$/);
  expect(Object.values(config().clusters).map(({ urls }) => urls.toSorted())).toEqual([first.urls]);
  const before = files();
  expect(await init(`${line} --cluster again`)).toContain('--cluster again: this address leads to cluster off');
  expect(files()).toEqual(before);
});

test('a cluster is recognised by its authority and nodes where the config has none of its addresses', async () => {
  const { lyon, put, files, adding, init } = await openLaterInit();
  await init(adding(lyon));
  put('bascule.yaml', files()['bascule.yaml']!.replace(lyon.urls[0]!, lyon.urls[0]!.replace('127.0.0.1', 'localhost')));
  expect(await init(adding(lyon))).toContain('This is cluster lyon');
});

test('a cluster with the name of another is given one, and a channel of its own is not handed on', async () => {
  const { lyon, config, adding, init } = await openLaterInit();
  const namesake = await openSimulator({ speed: 0, ownAddresses: true });
  expect(await init(adding(namesake))).toMatch(/Another cluster is called off already.*\nadd --cluster off-2/);
  expect(await init(`${adding(namesake)} --cluster off`)).toContain('has another cluster called off');
  expect(await init(`${adding(namesake)} --cluster nice --slack-channel lyon`)).toMatch(/exit 0$/);
  expect(config().clusters['nice']!.alerts).toMatchObject([{ slack: 'C000LYON' }]);
  expect(await init(adding(lyon))).toContain('--slack-channel is missing');
  expect(await init(`${adding(lyon)} --slack-channel ops`)).toMatch(/exit 0$/);
});

test('init refuses the address of a load balancer, and takes that of a proxy before one node', async () => {
  const { first, put, config, init } = await openLaterInit();
  const nodes = ['ovh2', 'ovh3'];
  const { url, fingerprint } = await openLoadBalancer(first, nodes);
  const line = `--pve-address ${url} --fingerprint ${fingerprint} --pve-token-file ${put('token', watch(first))}`;
  expect(await init(line)).toMatch(/leads to several nodes at once \(ovh2, ovh3\)[\s\S]*exit 1$/);
  expect(config().clusters['off']?.urls).not.toContain(url);
  nodes.pop();
  expect(await init(line)).toMatch(/exit 0$/);
  expect(config().clusters['off']?.urls).toContain(url);
});
