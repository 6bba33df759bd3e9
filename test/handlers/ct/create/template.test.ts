import { describe, expect, test } from 'vitest';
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
