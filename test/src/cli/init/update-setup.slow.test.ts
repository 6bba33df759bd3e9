import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import { openLaterInit, watch } from './later-init.ts';

/** The config knows one of four nodes. */
async function openSite() {
  const site = await openLaterInit();
  const yaml = () => site.files()['bascule.yaml']!;
  const edit = (old: string | RegExp, text: string) => site.put('bascule.yaml', yaml().replace(old, text));
  return { ...site, yaml, edit, off: () => site.config().clusters['off']! };
}

test('a scripted init adds the members, only names a former one, and keeps a tunnel that is down and every comment', async () => {
  const { first, init, edit, yaml, off } = await openSite();
  const [one, two, three, former] = first.urls;
  const tunnel = former!.replace(/[\d.]+:/, 'localhost:');
  edit(/urls: .*/, `urls:\n      - ${former}/\n      - ${tunnel} # by hand\n      - ${one}`);
  await first.unplug('ovh4');
  await init('');
  expect(off().urls).toEqual([`${former}/`, tunnel, one, two, three]);
  first.world.nodes.delete('ovh4');
  expect(await init('')).toContain(`No longer in cluster off: ${former}. Remove`);
  expect(off().urls).toEqual([`${former}/`, tunnel, one, two, three]);
  edit(`      - ${former}/\n`, '');
  expect(yaml()).toContain(`${tunnel} # by hand`);
  expect(await init('')).toContain('Everything is set up');
});

test('an address that leads to another machine is not added, and init does not say that all is well', async () => {
  const { first, lyon, init, off } = await openSite();
  const portOf = ({ urls }: typeof first) => Number(new URL(urls[0]!).port);
  const stranger = createServer((socket) =>
    pipeline(socket, connect(portOf(lyon), '127.0.0.1'), socket, () => undefined),
  );
  await once(stranger.listen(portOf(first), '127.0.0.99'), 'listening');
  onTestFinished(() => void stranger.close());
  for (const node of first.nodes.slice(1)) Object.assign(first.world.node(node), { ip: '127.0.0.99' });
  const said = await init('', { isChecked: true });
  expect(said).toMatch(/ovh2: \S+ shows another certificate.*If ovh1 fails, it cannot reach the cluster/s);
  expect(said).toMatch(/exit 0$/);
  expect(said).not.toContain('All is well');
  expect(off().urls).toHaveLength(1);
});

test('a cluster that is silent at its old address takes a new one, once its certificate is confirmed', async () => {
  const { first, init, address, off } = await openSite();
  await first.unplug('ovh1');
  first.world.nodes.delete('ovh1');
  const requests = first.requests.length;
  expect(await init(`--cluster off --pve-address ${first.urls[1]} --fingerprint 00`)).toMatch(/exit 1$/);
  expect(first.requests.slice(requests).map(({ path }) => path)).not.toContain('/cluster/status');
  expect(await init(`--cluster off ${address(first, 1)}`)).toMatch(/exit 0$/);
  expect(off().urls).toEqual(first.urls);
});

test('missing rights are offered, but not to a watching bot, a reading token or a site that has accepted the gap', async () => {
  const { first, init, edit, put, files } = await openSite();
  const role = first.world.state.roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((name) => !['VM.Replicate', 'VM.Config.Cloudinit'].includes(name));
  edit('readonly: true', 'readonly: false');
  expect(await init('')).not.toContain('pveum');
  put('bascule.env', files()['bascule.env']!.replace(watch(first), first.token('bascule@pve!operate')));
  expect((await init('')).match(/(?<=role add Bascule-)\w+/g)).toEqual(['VMConfigCloudinit', 'VMReplicate']);
  edit('readonly: false', 'readonly: true');
  expect(await init('')).not.toContain('pveum');
  edit('readonly: true', 'systems: { ignore: [setup/rights] }');
  expect(await init('')).not.toContain('pveum');
});

test('a reinstalled host is known by its new CA as soon as there is a token that can read it', async () => {
  const { first, init, edit, put, files, off } = await openSite();
  put('pve-root-ca.pem', new ClusterCertificates(['ovh1'], []).authority);
  edit(/fingerprints: .*/, 'ca: pve-root-ca.pem');
  const secrets = files()['bascule.env']!;
  put('bascule.env', secrets.replace(watch(first), 'bascule@pve!lost=0'));
  await init(`--fingerprint ${first.fingerprint}`);
  expect(off().fingerprints).toEqual([first.fingerprint]);
  put('bascule.env', secrets);
  await init('');
  expect([off().ca, off().fingerprints]).toEqual([expect.stringContaining('pve-root-ca-2.pem'), undefined]);
});
