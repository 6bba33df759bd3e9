import { describe, expect, test } from 'vitest';
import { chooseTemplate } from '../../../../handlers/ct/create/template.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

const offered = [
  { file: 'debian-13-standard_13.1-2_amd64.tar.zst', name: 'debian-13-standard_13.1-2_amd64', from: 'example.org' },
  {
    file: 'ubuntu-24.04-standard_24.04-2_amd64.tar.zst',
    name: 'ubuntu-24.04-standard_24.04-2_amd64',
    from: 'example.org',
  },
];
const ubuntu = { hostname: 'hello', node: 'ovh1', template: 'ubuntu-24' };

function mayDownload() {
  const four = fourNodes();
  four.permissions = { '/': [...four.permissions['/']!, 'Datastore.AllocateTemplate'] };
  return Object.assign(four, { offered });
}

describe('ct create with a template that its node lacks', () => {
  test('downloads it as the first step, and says from where to where', async () => {
    const plan = await planOf('ct create', ubuntu, mayDownload());
    expect(plan.steps[0]).toMatchObject({
      says: 'Downloading ubuntu-24.04-standard_24.04-2_amd64 from example.org to local on ovh1',
      call: { path: '/nodes/ovh1/aplinfo', params: { storage: 'local', template: offered[1]!.file } },
    });
    expect(plan.steps[1]?.call).toMatchObject({ params: { ostemplate: `local:vztmpl/${offered[1]!.file}` } });
  });

  test('takes a node that has it, where none was named', async () => {
    const four = mayDownload();
    four.templates = { ovh3: four.templates['ovh3']! };
    const plan = await planOf('ct create', { hostname: 'hello', replicate: 'no' }, four);
    expect([plan.target.node, plan.steps[0]?.name]).toEqual(['ovh3', 'create']);
  });

  test('stays the same plan when somebody else has downloaded it since', async () => {
    const four = mayDownload();
    const previous = await planOf('ct create', ubuntu, four);
    const { file, name } = offered[1]!;
    four.templates['ovh1']!.push({ volid: `local:vztmpl/${file}`, storage: 'local', name });
    expect(await planOf('ct create', ubuntu, four, { previous })).toEqual(previous);
  });

  test('refuses one that is known nowhere, with those that are like it', async () => {
    const refusal = await refusalOf('ct create', { ...ubuntu, template: 'ubunut-24' }, mayDownload());
    expect(refusal.why).toBe('ovh1 has no template that begins with ubunut-24, and Proxmox offers none');
    expect(refusal.next).toBe('choose one of template:ubuntu-24.04-standard_24.04-2_amd64');
  });

  test('says what to type where the token may not download, and what fills a storage without room', async () => {
    const refusal = await refusalOf('ct create', ubuntu, Object.assign(fourNodes(), { offered }));
    expect(refusal.why).toContain('it lacks Datastore.AllocateTemplate');
    expect(refusal.next).toContain(`on ovh1: pveam download local ${offered[1]!.file}`);
    const full = mayDownload();
    full.storages['ovh1'] = full.storages['ovh1']!.map((one) => (one.id === 'local' ? { ...one, free: 1e8 } : one));
    expect((await refusalOf('ct create', ubuntu, full)).why).toContain('free on local for the download');
  });
});

async function templateFor(
  wanted: string,
  onNode: readonly string[],
  offered: readonly string[],
  planned?: string,
): Promise<string> {
  const reader = {
    templates: async () => ({
      unread: [],
      found: onNode.map((name) => ({ name, storage: 'local', volid: `local:vztmpl/${name}.tar.zst` })),
    }),
    offeredTemplates: async () => offered.map((name) => ({ name, file: `${name}.tar.zst`, from: 'example.org' })),
  };
  const previous = planned && { intent: { template: `local:vztmpl/${planned}.tar.zst` } };
  const chosen = await chooseTemplate(
    wanted,
    { node: 'pve', storages: [] },
    false,
    { reader, previous } as never,
    'Not created',
  );
  return chosen.template.name;
}

const NEXTCLOUD = 'debian-12-turnkey-nextcloud_18.1-1_amd64';
const ON_NODE = [
  NEXTCLOUD,
  'debian12-mail',
  'debian-12-web',
  'debian-12-standard',
  'ubuntu-24.04-standard',
  'centos-9-web',
  'centos-9-stream-default_20240828_amd64',
  'alpine-3.22-default',
  'alpine',
];

test.each([
  ['debian-12', 'debian-12-standard'],
  ['Debian', 'debian-12-standard'],
  ['debian12', 'debian-12-standard'],
  ['debian12-m', 'debian12-mail'],
  ['centos', 'centos-9-stream-default_20240828_amd64'],
  ['alpine', 'alpine'],
  ['turnkey-nextcloud', NEXTCLOUD],
  ['nextcloud', NEXTCLOUD],
  ['debian-12-turnkey', NEXTCLOUD],
  ['ubuntu2404', 'ubuntu-24.04-standard'],
  ['Ubuntu_24.04', 'ubuntu-24.04-standard'],
])('template:%s is %s', async (wanted, name) => {
  expect(await templateFor(wanted, ON_NODE, [])).toBe(name);
});

test('a template of the site does not stand in for the one that Proxmox offers under the typed name', async () => {
  await expect(templateFor('debian-12', ['debian12-mail', 'debian-12-web'], ['debian-12-standard'])).rejects.toThrow(
    /no template/,
  );
});

test('an appliance never stands in for its distribution, unless a waiting request has planned it', async () => {
  await expect(templateFor('debian-12', [NEXTCLOUD], [])).rejects.toThrow(/no template/);
  expect(await templateFor('debian-12', ON_NODE, [], NEXTCLOUD)).toBe(NEXTCLOUD);
});
